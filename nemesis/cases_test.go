package nemesis

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

func TestCasesComeFromTheRequestedFaults(t *testing.T) {
	const timing = ",cases:for=4s:rest=2s"
	for text, want := range map[string]string{
		"pause,kill,clock,partition" + timing: "partition:leader-minority leader 4s, partition:follower follower 4s, kill:leader leader 4s, pause:leader leader 4s",
		"partition:one" + timing:              "partition:one leader 4s, partition:one follower 4s",
		"partition:leader:for=9s" + timing:    "partition:leader leader 9s",
		"kill:all,partition:bridge" + timing:  "partition:bridge unaimed 4s, kill:all unaimed 4s",
		"rooms:n1,n2/n3,n4,n5" + timing:       "partition:rooms:n1,n2/n3,n4,n5 unaimed 4s",
		"latency,kill:every=1s" + timing:      "",
		"kill:minority" + timing + ":turns":   "kill:minority leader 4s, kill:minority leader 4s, kill:minority leader 4s",
	} {
		parsed, err := Parse(text, 0)
		if err != nil || parsed.Name() != text {
			t.Fatalf("Parse(%q) = %v, %v", text, parsed, err)
		}
		s := parsed.(Schedule)
		got := xslices.Map(s.caseCards(cluster.Names(5)), func(c caseCard) string {
			return fmt.Sprintf("%s:%s %s %v", c.family.Name, c.shape.Name, c.part, s.holdOf(c))
		})
		if strings.Join(got, ", ") != want {
			t.Errorf("%s has the cases %q, want %s", text, got, want)
		}
	}
}

func TestFollowerCaseSparesTheDeposedLeader(t *testing.T) {
	run(t, 3, func(f *fake) []fault {
		f.leader = func() (cluster.Node, error) {
			if time.Since(f.began) < 1500*time.Millisecond {
				return "n1", nil
			}
			return "n2", nil
		}
		leader := a(1, &kill, find(t, &kill, "leader"), 1, 2, "n1", "n2", "n3")
		follower := a(2, &kill, find(t, &kill, "follower"), 3, 4, "n1", "n2", "n3")
		leader.part, follower.part = cases.Leader, cases.Follower
		return []fault{leader, follower}
	}, func(t *testing.T, f *fake, err error) {
		wantHealed(t, f, err)
		wantEvents(t, f, "1s inject kill leader [n1]", "2s heal kill leader [n1]", "3s inject kill follower [n3]", "4s heal kill follower [n3]")
	})
}

func TestInvalidCases(t *testing.T) {
	for text, want := range map[string]string{
		"cases:for=1s:rest=1s":              "must be combined with faults",
		"kill,cases":                        "needs the length",
		"kill,cases:for=-1s:rest=1s":        "positive duration",
		"kill,cases:for=1s:rest=1s:for=2s":  "given twice",
		"kill,cases:for=1s:rest=1s,cases":   "given twice",
		"kill,cases:for=1s:rest=1s:count=0": "from 1 to",
		"kill,cases:for=1s:rest=1s:turns=2": "unknown option",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q): got %v, want an error with %q", text, err, want)
		}
	}
}
