package checker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRepeatedFinalReadsMustAgree(t *testing.T) {
	for _, m := range []struct{ model, update, read, without, with string }{
		{"register", "write", "read", "1", "2"},
		{"set", "add", "read-all", "1", "1 2"},
		{"g-set", "add", "read-all", "1", "1 2"},
		{"counter", string(history.Increment), "read", "1", "3"},
		{"pn-counter", string(history.Increment), "read", "1", "3"},
	} {
		model, known := Named(m.model)
		if !known {
			t.Fatal("unknown model ", m.model)
		}
		// Each word is a round, which says whether n1 and n2 show the second update.
		for rounds, want := range map[string]Conformance{
			"ny": AsClaimed, "nn ny": AsClaimed, "ny ny yy": AsClaimed, "nn nn": AsClaimed,
			"ny ny": NotAsClaimed, "nn yn yn": NotAsClaimed, "ny yn ny": NotAsClaimed,
		} {
			for _, outcome := range []string{"info", "ok"} {
				if outcome == "ok" && (model.promise == eventualConsistency || rounds == "nn nn") {
					continue // The update is then lost.
				}
				text := fmt.Sprintf("p1 n1 %s x 1 [1,2] ok; recovery at 3; p2 n1 %[1]s x 2 [4,5] %s; final at 9", m.update, outcome)
				for i, shows := range strings.ReplaceAll(rounds, " ", "") {
					value := map[rune]string{'n': m.without, 'y': m.with}[shows]
					text += fmt.Sprintf(";p%d n%d %s x -> %s [%d,%d] ok", 3+i, 1+i%2, m.read, value, 10+2*i, 11+2*i)
				}
				if r := checkScript(t, model, text, guaranteeing("converges")); r.AsClaimed != want {
					t.Errorf("%s, %s, rounds %q: %s (%s), want %s", m.model, outcome, rounds, r.AsClaimed, r.Why(), want)
				}
			}
		}
	}
}

func TestWitnessOfLostIncrementsHasThem(t *testing.T) {
	const text = "p1 n1 increment c -2 [0,1] ok; p2 n1 read c -> -2 [2,2] ok; final at 3; p3 n1 increment c 1 [3,3] info;" +
		"p4 n1 increment c 2 [4,4] ok; p5 n1 increment c 2 [4,5] ok; p6 n1 increment c 1 [4,4] ok; p7 n1 read c [5,6] ok"
	r := checkScript(t, Counter, text, history.Claim{})
	if r.LostCommits.Certain == 0 {
		t.Error("nothing was lost")
	}
	for _, v := range r.Violations {
		if plainPorcupineCounter(v.Witness) {
			t.Errorf("the witness is linearizable: %s", v.Sentence)
		}
	}
}

func TestRepeatedValueThatComesBackWasNotLost(t *testing.T) {
	const missed = "p1 n1 write x 2 [1,4] ok; p2 n2 write x 2 [3,4] ok; p3 n1 read x [5,6] ok; final at 20;"
	const again = "p3 n1 read x -> 2 [21,22] ok"
	checkCases(t, history.Claim{Allow: []string{"lost commit"}}, map[string]verdictCase{
		"it comes back":       {Register, missed + again, nil, NotAsClaimed, ""},
		"it comes back twice": {Register, missed + "p4 n1 write x 2 [1,2] info; p3 n1 read x -> 2 [7,8] ok; p3 n1 read x [9,10] ok;" + again, nil, NotAsClaimed, ""},
		"a write was late":    {Register, missed + "p4 n1 write x 2 [1,2] info;" + again, nil, AsClaimed, ""},
		"it stays lost":       {Register, missed + "p3 n1 read x [21,22] ok", nil, AsClaimed, ""},
		"it is written again": {Register, missed + "p1 n1 write x 2 [7,8] ok;" + again, nil, AsClaimed, ""},
	})
}

func TestAllowedResurrectionHidesNoStaleRead(t *testing.T) {
	const undeleted = "p1 n1 write x 1 [1,2] ok; p1 n1 delete x [3,4] ok; p1 n1 cas x 1 2 [5,6] ok;"
	checkCases(t, history.Claim{Allow: []string{"value resurrected"}}, map[string]verdictCase{
		"current": {Register, undeleted + "p1 n1 read x -> 2 [7,8] ok", nil, AsClaimed, ""},
		"stale":   {Register, undeleted + "p1 n1 read x -> 1 [7,8] ok", nil, NotAsClaimed, ""},
	})
}
