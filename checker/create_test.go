package checker

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

func TestCreateIfAbsent(t *testing.T) {
	for name, c := range map[string]struct {
		history  string
		anomaly  anomaly.Name // empty if it is linearizable
		sentence string
	}{
		"one wins": {history: `
			p1 n1 create-if-absent x 1 [1,4] ok
			p2 n2 create-if-absent x 2 [2,3] fail
			p3 n3 create-if-absent x 3 -> 1 [5,6] fail
			p1 n1 cas x 1 4 [7,8] ok`},
		"the winner got no answer": {history: `
			p1 n1 create-if-absent x 1 [1,2] info
			p2 n2 create-if-absent x 2 [3,4] fail`},
		"an error is no evidence": {history: `
			p1 n1 create-if-absent x 1 [1,2] fail with an error
			p2 n2 read x [3,4] ok`},
		"again after a delete": {history: `
			p1 n1 create-if-absent x 1 [1,2] ok
			p1 n1 delete x [3,4] ok
			p2 n2 create-if-absent x 2 [5,6] ok`},
		"both win": {`
			p1 n1 create-if-absent x 1 [1,4] ok
			p2 n2 create-if-absent x 2 [2,3] ok`,
			anomaly.DoubleSwap, "both found the key missing, but no delete came between them"},
		"both win after a delete": {`
			p1 n1 write x 7 [1,2] ok
			p1 n1 delete x [3,4] ok
			p1 n1 create-if-absent x 1 [5,8] ok
			p2 n2 create-if-absent x 2 [6,7] ok`,
			anomaly.DoubleSwap, "both found the key missing"},
		"over a write": {`
			p1 n1 write x 1 [1,2] ok
			p2 n2 create-if-absent x 2 [3,4] ok`,
			anomaly.LostCommit, "yet p2 created x = 2 via n2"},
		"refused without a write": {`
			p1 n1 create-if-absent x 1 [1,2] fail
			p2 n2 write x 2 [3,4] ok`,
			anomaly.Disorder, "found that x existed at 2.000 s, but nothing can have written it by then"},
		"missing after a refusal": {`
			p1 n1 write x 1 [1,9] ok
			p2 n2 create-if-absent x 2 [2,3] fail
			p3 n3 read x [4,5] ok`,
			anomaly.StaleRead, "found that x existed at 3.000 s, p3 found no x"},
		"a refused value is read": {`
			p1 n1 create-if-absent x 1 [1,2] ok
			p2 n2 create-if-absent x 2 [3,4] fail
			p3 n3 read x -> 2 [5,6] ok`,
			anomaly.PhantomRead, "p2's create of x = 2 via n2 had failed"},
	} {
		t.Run(name, func(t *testing.T) {
			run := script.Parse(t, c.history)
			want := Invalid
			if c.anomaly == "" {
				want = Valid
			}
			for _, engine := range []Engine{"", Search, Porcupine} {
				if result := Check(t.Context(), run, Register, Options{Engine: engine}); result.Verdict != want {
					t.Fatalf("engine %q: got %s (%s), want %s", engine, result.Verdict, result.Reason, want)
				}
			}
			if want == Invalid {
				v := checkWithWitnesses(t, run, Register).Violations[0]
				if v.Anomaly != c.anomaly || !strings.Contains(v.Sentence, c.sentence) {
					t.Errorf("got %s: %s", v.Anomaly, v.Sentence)
				}
			}

			var exported bytes.Buffer
			if err := jepsen.Write(&exported, run); err != nil {
				t.Fatal(err)
			}
			imported, err := jepsen.Read(&exported, jepsen.Options{})
			if err != nil {
				t.Fatal(err)
			}
			packed := history.History{Packed: history.Pack(run.History.Each())}
			if packed.Packed == nil && !strings.Contains(c.history, "delete") {
				t.Error("the history cannot be packed")
			}
			for form, h := range map[string]history.History{"exported": imported.History, "packed": packed} {
				if form == "packed" && h.Packed == nil {
					continue
				}
				if result := Check(t.Context(), &history.Run{History: h}, Register, Options{}); result.Verdict != want {
					t.Errorf("%s: got %s (%s), want %s", form, result.Verdict, result.Reason, want)
				}
			}
		})
	}
}
