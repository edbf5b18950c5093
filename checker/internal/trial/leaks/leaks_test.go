package leaks

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/census"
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
		for taken := range census.Times {
			for i := range 3 * len(test.periods) {
				if test.periods[i/3] > taken || taken > test.lastSeen {
					continue
				}
				fmt.Fprintf(&text, trace, 100+i, test.state, 10+i, 7)
				if test.reader {
					fmt.Fprintf(&text, trace, 200+i, "IO wait", 10+i, 8)
				}
			}
			text.WriteString("\f")
		}
		want := fmt.Sprintf("The faults added %d goroutines on n1 that remained 5 minutes later, created by m.start (a.go:7).", test.want)
		if got := describeLeak("n1", text.String(), 2); got != want && (got != "" || test.want > 0) {
			t.Errorf("%s: got %q, want %d", name, got, test.want)
		}
	}
}

func TestDescriptorLeak(t *testing.T) {
	const each = 2 // are opened in each period of faults
	for name, test := range map[string]struct {
		closed func(serial, taken int) bool
		want   string
	}{
		"leak": {func(int, int) bool { return false }, "The faults added 12 descriptors on n1 that remained 5 minutes later, opened by m.dial (a.go:7)."},
		"pool": {closed: func(serial, taken int) bool { return serial <= each*min(taken, census.FaultPeriods) }},
	} {
		var text strings.Builder
		for taken := range census.Times {
			for serial := 1; serial <= 10+each*min(taken, census.FaultPeriods); serial++ {
				if !test.closed(serial, taken) {
					fmt.Fprintf(&text, "descriptor %d [opened by m.dial (a.go:7)]\n", serial)
				}
			}
			text.WriteString("\f")
		}
		if got := describeLeak("n1", text.String(), 2); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestPoolsThatFillAreNoLeak(t *testing.T) {
	const peers = 4
	for kept, leaks := range map[int]bool{2: false, 6: true} { // of those that are opened in each period of faults
		var text strings.Builder
		for taken := range census.Times {
			for serial := range kept * min(taken, census.FaultPeriods) {
				fmt.Fprintf(&text, "descriptor %d [opened by m.dial (a.go:7)]\n", 100+serial)
			}
			fmt.Fprintf(&text, "descriptor %d [opened by m.dial (a.go:7)]\n\f", min(taken, census.FaultPeriods)) // which each fault closes
		}
		if got := describeLeak("n1", text.String(), peers); (got != "") != leaks {
			t.Errorf("with %d kept in each period, got %q", kept, got)
		}
	}
}
