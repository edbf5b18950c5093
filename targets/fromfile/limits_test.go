package fromfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestSimulatedLimits(t *testing.T) {
	target, err := Target(writeGoFile(t, "go: .\nsimulated-memory: 4GiB\nsimulated-disk: 512m"))
	if err != nil {
		t.Fatal(err)
	}
	if p := target.Program(cluster.Place{World: "sim", Node: "n1"}); p.SimulatedMemory != 4<<30 || p.SimulatedDisk != 512<<20 {
		t.Errorf("got %d bytes of memory and %d of disk", p.SimulatedMemory, p.SimulatedDisk)
	}
	for file, want := range map[string]string{
		"go: .\nsimulated-memory: 512":   `simulated-memory: invalid size "512"`,
		"go: .\nsimulated-disk: plenty":  `simulated-disk: invalid size "plenty"`,
		"go: .\nsimulated-disk: -1GiB":   `simulated-disk: invalid size "-1GiB"`,
		"go: .\nsimulated-disk: 1e30GiB": `simulated-disk: invalid size`,
	} {
		if err := Fits(writeGoFile(t, file), "process"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}
