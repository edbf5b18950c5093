package comparison

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
)

func TestOneFailedSearchDoesNotMakeASystemLeaderless(t *testing.T) {
	s := System{Name: "etcd", Cases: []Case{{Role: cases.Leader}, {Role: cases.Follower, NoLeader: true, faults: make([]measure.Fault, 1)}}}
	if note := strings.Join(Comparison{Systems: []System{s}}.notes(), "\n"); !strings.HasPrefix(note, "the leader of etcd was not found before 1 fault;") {
		t.Errorf("got %q", note)
	}
}
