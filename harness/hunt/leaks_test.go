package hunt

import (
	"fmt"
	"strings"
	"testing"
)

func TestLeakIn(t *testing.T) {
	const forever = 100
	for name, test := range map[string]struct {
		periods  []int // in each of which three goroutines start
		lastSeen int
		state    string
		reader   bool // each has a twin that reads a connection
		want     int
	}{
		"leak":              {periods: []int{1, 2, 4, 6}, lastSeen: forever, state: "select", want: 12},
		"timeout":           {periods: []int{1, 2, 4, 6}, lastSeen: 8, state: "select"},
		"pool that fills":   {periods: []int{1, 1, 1, 2, 5}, lastSeen: forever, state: "select"},
		"load":              {periods: []int{1, 2, 3, 4, 5, 6, 7, 8}, lastSeen: forever, state: "select"},
		"idle connections":  {periods: []int{1, 2, 4, 6}, lastSeen: forever, state: "IO wait"},
		"their writers":     {periods: []int{1, 2, 4, 6}, lastSeen: forever, state: "select", reader: true},
		"before the faults": {periods: []int{0, 0, 0, 0}, lastSeen: forever, state: "select"},
	} {
		var text strings.Builder
		const trace = "goroutine %d [%s, 5 ns]:\nmain.f()\n\tm/a.go:3 +0x1\ncreated by example.com/m.start in goroutine %d\n\tm/a.go:%d +0x2\n\n"
		for census := range censusSeconds {
			for i := range 3 * len(test.periods) {
				if test.periods[i/3] > census || census > test.lastSeen {
					continue
				}
				fmt.Fprintf(&text, trace, 100+i, test.state, 10+i, 7)
				if test.reader {
					fmt.Fprintf(&text, trace, 200+i, "IO wait", 10+i, 8)
				}
			}
			text.WriteString("\f")
		}
		if creator, count := leakIn(text.String()); count != test.want || count > 0 && creator != "m.start (a.go:7)" {
			t.Errorf("%s: got %d of %q, want %d", name, count, creator, test.want)
		}
	}
}
