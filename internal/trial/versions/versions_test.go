package versions

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// All nodes are upgraded, and go back, unless there is no way back then: so it is tried
// before.
func TestVersions(t *testing.T) {
	for final, want := range map[bool]string{
		false: "n1:b n2:b n3:b n1:a n2:a n3:a n1:b n2:b n3:b n1:a",
		true:  "n1:b n2:b n1:a n2:a n1:b n2:b n3:b",
	} {
		v := &Versions{From: "a", To: "b", Final: final}
		var turned []string
		for range 10 {
			due, err := v.Due(cluster.Names(3))
			if err != nil {
				break
			}
			if len(due) == 0 {
				t.Fatalf("after %q, no node is due", turned)
			}
			turned = append(turned, due[0]+":"+v.Turn(due[0]))
		}
		if got := strings.Join(turned, " "); got != want {
			t.Errorf("final %t: %s, want %s", final, got, want)
		}
	}
}

// Who joins a cluster that is being upgraded must not be the one that is too old for it.
func TestVersionOfWhoJoins(t *testing.T) {
	v := &Versions{From: "a", To: "b", Final: true}
	v.Joins("n4")
	if due, err := v.Due([]cluster.Node{"n1", "n4"}); len(due) != 2 || err != nil {
		t.Errorf("before the upgrade, due are %q, %v", due, err)
	}
	v.Turn("n1")
	v.Joins("n5")
	if due, err := v.Due([]cluster.Node{"n1", "n5"}); err == nil {
		t.Errorf("all are upgraded, and due are %q", due)
	}
}
