package checker

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

func TestDirtyReads(t *testing.T) {
	const exposed = "p1 n1 write x 1 [0,1] ok; p2 n1 write x 2 [2,3] info; p3 n1 read x -> 2 [4,5] ok; "
	const overwritten = "; p5 n2 write x 3 [10,11] ok; p5 n2 read x -> 3 [12,13] ok"
	for _, test := range []struct {
		name, history string
		want          anomaly.Name
		says          string
	}{
		{"the old value stays", exposed + "p4 n2 read x -> 1 [6,7] ok", anomaly.DirtyRead, "p2's write of x = 2 via n1 was never acknowledged"},
		{"the key is absent again", "p2 n1 write x 2 [2,3] info; p3 n1 read x -> 2 [4,5] ok; p4 n2 read x [6,7] ok", anomaly.DirtyRead, "rolled back"},
		{"the old value is swapped", exposed + "p4 n2 cas x 1 4 [6,7] ok" + overwritten, anomaly.DirtyRead, "rolled back"},
		{"the node itself goes back", exposed + "p4 n1 read x -> 1 [6,7] ok" + overwritten, anomaly.DirtyRead, "rolled back"},
		{"the write is seen again", exposed + "p4 n2 read x -> 1 [6,7] ok; p4 n2 read x -> 2 [8,9] ok", anomaly.StaleRead, "came back."},
		{"another node may lag", exposed + "p4 n2 read x -> 1 [6,7] ok" + overwritten, anomaly.StaleRead, "after a dirty read"},
		{"the write is acknowledged", strings.Replace(exposed, "info", "ok", 1) + "p4 n2 read x -> 1 [6,7] ok", anomaly.StaleRead, "acknowledged"},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := script.Parse(t, strings.ReplaceAll(test.history, ";", "\n"))
			result := checkWithWitnesses(t, run, Register)
			if len(result.Violations) == 0 {
				t.Fatalf("no violation: %s", result.Verdict)
			}
			for _, v := range result.Violations {
				if v.Anomaly != test.want || !strings.Contains(v.Sentence, test.says) {
					t.Errorf("%s: %s", v.Anomaly, v.Sentence)
				}
			}
			// Claims that were written before dirty reads had a name still admit them.
			run.Manifest.Claim = history.Claim{Expect: []string{string(anomaly.StaleRead)}}
			if got := Check(t.Context(), run, Register, Options{}).AsClaimed; got != AsClaimed {
				t.Errorf("with stale reads expected: %s", got)
			}
		})
	}
}

func TestLostElementNamesDirtyRead(t *testing.T) {
	for outcome, dirty := range map[string]bool{"info": true, "ok": false} {
		run := script.Parse(t, "p1 n1 add s 1 [0,4] "+outcome+"\np2 n1 read-all s -> 1 [2,3] ok\nfinal at 5\np3 n2 read-all s [6,7] ok")
		violations := Check(t.Context(), run, Set, Options{}).Violations
		if len(violations) != 1 || strings.Contains(violations[0].Sentence, "dirty read") != dirty {
			t.Errorf("the add is %s: %v", outcome, violations)
		}
	}
}
