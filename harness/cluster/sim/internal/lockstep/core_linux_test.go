package lockstep

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestCoresBeginAtTheCurrentOne(t *testing.T) {
	var allowed unix.CPUSet
	for _, cpu := range []int{0, 2, 5, 70} {
		allowed.Set(cpu)
	}
	if got := slices.Collect(coresFrom(&allowed, 5)); !slices.Equal(got, []int{5, 70, 0, 2}) {
		t.Errorf("got %v", got)
	}
}

func TestLimitOnVirtualMemoryIsExplained(t *testing.T) {
	var before unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_AS, &before); err != nil {
		t.Fatal(err)
	}
	if err := unix.Setrlimit(unix.RLIMIT_AS, &unix.Rlimit{Cur: min(1<<40, before.Max), Max: before.Max}); err != nil {
		t.Fatal(err)
	}
	roomy, tight := checkAddressSpace(1<<30), checkAddressSpace(1<<40)
	if err := unix.Setrlimit(unix.RLIMIT_AS, &before); err != nil {
		t.Fatal(err)
	}
	if roomy != nil || tight == nil || !strings.Contains(tight.Error(), "ulimit -v limits virtual memory to 1048576 MiB") {
		t.Errorf("got %v with enough room, and %v without", roomy, tight)
	}
}
