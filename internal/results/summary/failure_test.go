package summary

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAnyFailureFitsTheScreen(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := randomSummary(r)
		s.Verdict, s.Advice, s.Client, s.Finding = Fail, randomText(r), randomText(r), "stale read"
		for range r.IntN(4) {
			s.Keep("kept", randomText(r))
		}
		texts := []string{s.ForPipe()}
		s.Announced = s.Head()
		texts = append(texts, s.Announced+"\n"+s.ForPipe())
		s.Announced = s.HeadForTest()
		texts = append(texts, s.Announced+"\na line of progress\n"+s.ForTest())
		for _, text := range texts {
			hasCause := strings.Contains(text, "\nneeded ") || strings.Contains(text, "\nclient ")
			explained := strings.TrimSpace(s.Client) != "" || len(wrapRows(maxColumns, s.Cause...)) > 0
			hasEnd := strings.Contains(text, "\nreport         "+s.Path.Text+"\nnext           "+s.Next.Text)
			if strings.Count(text, "\n") >= screenLines || !hasEnd || hasCause != explained {
				t.Fatalf("seed %d:\n%s", seed, text)
			}
		}
	}
}

func TestAnnouncedFailureRepeatsNothing(t *testing.T) {
	s := Summary{Verdict: Fail, Reason: "why", Sentence: "stale read", Witness: []string{"read(x) = 1"}}
	s.Announced = s.Head()
	s.Cause = []Row{{Label: "needed", Text: "kill of n2"}}
	s.Add("tested", "a detail")
	const want = "FAIL: why\n\n  stale read\n    read(x) = 1\n\nneeded         kill of n2"
	if got := s.Announced + "\n" + s.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	s.Verbose = true
	if got := s.String(); got != "needed         kill of n2\ntested         a detail" {
		t.Errorf("with details:\n%s", got)
	}
}

func TestOneDivergenceHasOneName(t *testing.T) {
	diverged := anomaly.Violation{Anomaly: anomaly.Diverged, Sentence: "n2 lacks 1 update"}
	broken := diverged
	broken.Anomaly, broken.Shows = "broken: converges", anomaly.Diverged
	result := checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{broken, diverged}, Promises: checker.Promises{
		{Name: "converges", Named: true, Required: true, Status: checker.Broken},
		{Name: "every replica gets every update", Required: true, Status: checker.Broken, BrokenBy: []string{diverged.Title()}},
	}}
	got := Of(&history.Run{Manifest: history.Manifest{Target: "store"}}, result)
	if got.Reason != `store has an unexpected violation (replica diverged, so the guarantee "converges" is broken)` || got.Sentence != "replica diverged: n2 lacks 1 update" {
		t.Error(got)
	}
}
