package fixcheck

import (
	"context"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// violationBy returns a violation at 2 s whose witness is a read after some updates.
func violationBy(name anomaly.Name, updates ...history.Kind) anomaly.Violation {
	v := anomaly.Violation{Anomaly: name}
	for i, kind := range append(updates, history.Read) {
		o := history.Operation{Process: i, Kind: kind, Key: "k", Outcome: history.OK, Invoke: 2 * time.Second, Complete: 2 * time.Second}
		if kind == history.Write {
			o.Input = history.Ints(1)
		}
		v.Witness = append(v.Witness, o)
	}
	return v
}

// stored returns the directory and the result of a finished run with a fault at 1 s, if family is not empty. One with violations counts as shrunk.
func stored(t *testing.T, family string, violations ...anomaly.Violation) (string, checker.Result) {
	t.Helper()
	run := &history.Run{Manifest: history.Manifest{Nodes: []string{"n1"}, Replayed: len(violations) > 0}, Events: []history.Event{
		{Time: time.Second, Type: history.Inject, Fault: 1, Family: family, Nodes: []string{"n1"}},
		{Time: 3 * time.Second, Type: history.PhaseBegins, Phase: history.Done},
	}}
	if family == "" {
		run.Events = run.Events[1:]
	}
	result := checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}
	if len(violations) > 0 {
		result = checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: violations}
	}
	dir := t.TempDir()
	if err := runfiles.WriteRun(dir, run); err != nil {
		t.Fatal(err)
	}
	if err := runfiles.WriteJSON(filepath.Join(dir, history.ResultFile), result); err != nil {
		t.Fatal(err)
	}
	return dir, result
}

func TestAnotherFindingNeedsEvidence(t *testing.T) {
	outcome := func(family string, violations ...anomaly.Violation) Outcome {
		dir, result := stored(t, family, violations...)
		return OutcomeIn(dir, result, "", nil)
	}
	lostWrite, lostDelete := violationBy(anomaly.StaleRead, history.Write), violationBy(anomaly.StaleRead, history.Write, history.Delete)
	recorded, _ := stored(t, "powerloss", lostWrite)
	var (
		pass         = outcome("powerloss")
		same         = outcome("powerloss", lostWrite)
		otherAnomaly = outcome("powerloss", violationBy(anomaly.LostCommit, history.Write))
		deletes      = outcome("powerloss", lostDelete)
		both         = outcome("powerloss", lostDelete, lostWrite)
		otherFault   = outcome("kill", lostWrite)
		noFault      = outcome("", lostWrite)
	)
	type runs func(seed uint64) Outcome
	always := func(o Outcome) runs { return func(uint64) Outcome { return o } }
	once := func(at uint64, o, otherwise Outcome) runs {
		return func(seed uint64) Outcome {
			if seed == at {
				return o
			}
			return otherwise
		}
	}
	const works, mayWork = "the fix seems to work, but ", "the fix may work, but "
	for name, test := range map[string]struct {
		replay                  []Outcome
		similar, origin, hunted runs
		faultless               runs
		want, evidence          string
		shown                   Outcome
	}{
		"similar runs": {
			similar: always(deletes), shown: deletes, want: works + "a similar run fails with another finding (stale read)",
			evidence: "each of the 15 new ones involved the operation delete; the recorded one was not seen in 15 similar runs (4 of 4 failed before), so",
		},
		"the replay":               {replay: []Outcome{deletes}, origin: always(deletes), want: works + "the replay fails with another finding"},
		"the run before shrinking": {origin: always(deletes), shown: deletes, want: works + "the run before shrinking"},
		"the hunt":                 {hunted: always(otherFault), shown: otherFault, want: works + "a short hunt", evidence: "needed no powerloss"},
		"one violation may be chance": {
			origin: once(0, deletes, pass), shown: deletes, want: mayWork + "the run before shrinking", evidence: "the new one involved",
		},
		"runs without the fault test no fix": {
			similar: always(otherFault), shown: otherFault, want: mayWork + "a similar run", evidence: "no similar run could have shown the recorded one",
		},
		"a bug that needs no fault shows after one too": {
			similar: always(same), faultless: always(noFault), shown: noFault, want: mayWork + "a run without faults", evidence: "either finding may explain",
		},
		"another anomaly without faults explains nothing": {
			similar: always(otherAnomaly), faultless: always(noFault), shown: otherAnomaly, want: "it is not fixed",
		},
		"another anomaly is no evidence": {similar: always(otherAnomaly), shown: otherAnomaly, want: "it is not fixed, or there is another bug (lost commit)"},
		"the original is beside it":      {similar: always(both), shown: both, want: "it is not fixed (stale read)"},
		"the original comes later":       {similar: once(9, same, deletes), shown: same, want: "it is not fixed (stale read)"},
		"the original follows a replay":  {replay: []Outcome{deletes}, origin: once(3, same, deletes), shown: same, want: "it is not fixed (stale read): the run before"},
		"no difference is shared":        {similar: once(2, otherFault, deletes), shown: otherFault, want: "it is not fixed (stale read)"},
	} {
		var shown Outcome
		play := func(script runs, seed uint64) Outcome {
			o := pass
			if script != nil {
				o = script(seed)
			}
			o.Release = func(keep bool) {
				if keep {
					shown = o
				}
			}
			return o
		}
		runner := Runner{Original: OriginalIn(recorded, ""), Virtual: true, Shrunk: true}
		runner.Run = func(redrawn bool, seed uint64) Outcome {
			if redrawn {
				return play(test.origin, seed)
			}
			return play(test.similar, seed)
		}
		runner.Faultless = func(seed uint64) Outcome { return play(test.faultless, seed) }
		runner.Hunt = func(_ context.Context, seeds int, _ time.Time, done func(Outcome) bool) error {
			for seed := 0; seed < seeds && !done(play(test.hunted, uint64(seed))); seed++ {
			}
			return nil
		}
		check := runner.Check(t.Context(), Record{Replayed: Tally{4, 4}, Trial: json.RawMessage("{}")}, MaxRuns, time.Hour, test.replay...)
		if check.Passed() || check.Failure == "" || !strings.HasPrefix(check.String(), test.want) || !strings.Contains(check.Evidence(), test.evidence) {
			t.Errorf("%s: got %q with the evidence %q, want %q and %q", name, check, check.Evidence(), test.want, test.evidence)
		}
		if shown.run != test.shown.run {
			t.Errorf("%s: the wrong run was kept, with %+v", name, shown.Failures)
		}
	}
}

func TestTheCauseOfAFailureCanSetItApart(t *testing.T) {
	lostWrite := violationBy(anomaly.StaleRead, history.Write)
	recorded, _ := stored(t, "powerloss", lostWrite)
	for want, needed := range map[string][]int{"it is not fixed": {1}, "the fix may work": nil} {
		dir, result := stored(t, "powerloss", lostWrite)
		runner := Runner{Original: OriginalIn(recorded, ""), Run: func(bool, uint64) Outcome {
			o := OutcomeIn(dir, result, "", nil)
			o.Release = func(bool) {}
			return o
		}}
		check := runner.Check(t.Context(), Record{Replayed: Tally{4, 4}}, MaxRuns, time.Hour)
		if err := (cause.Cause{Anomaly: lostWrite.Anomaly, Time: lostWrite.At(), Faults: needed}).Save(dir); err != nil {
			t.Fatal(err)
		}
		check.Reconsider(OutcomeIn(dir, result, "", nil))
		if !strings.HasPrefix(check.String(), want) {
			t.Errorf("with the needed faults %v: got %q, want %q", needed, check, want)
		}
	}
}

func TestCrashesDifferByTheirSignature(t *testing.T) {
	crash := func(identity string) anomaly.Violation {
		return anomaly.Violation{Anomaly: anomaly.NodeCrashed, Time: 2 * time.Second, Identity: identity}
	}
	recorded, _ := stored(t, "kill", crash("node crashed after restart in main.load: unexpected EOF"))
	for _, test := range []struct {
		now     anomaly.Violation
		differs bool
	}{
		{crash("node crashed in main.load: unexpected EOF"), false},
		{crash("node crashed after restart in main.vote: nil map"), true},
		{violationBy(anomaly.LostCommit, history.Write), false},
	} {
		dir, result := stored(t, "kill", test.now)
		if got := OriginalIn(recorded, "").DiffersFrom(OutcomeIn(dir, result, "", nil)); got != test.differs {
			t.Errorf("%s %s: differs is %v", test.now.Anomaly, test.now.Identity, got)
		}
	}
}

func TestASavedFailureIsKnownByItsPlan(t *testing.T) {
	lostWrite := violationBy(anomaly.StaleRead, history.Write)
	saved := t.TempDir()
	plan := &history.Run{Manifest: history.Manifest{Replayed: true}, History: history.History{Operations: lostWrite.Witness}}
	plan.Events = []history.Event{{Time: 3 * time.Second, Type: history.Restart, Took: time.Second}} // which it does not need
	if err := runfiles.WriteRun(saved, plan); err != nil {
		t.Fatal(err)
	}
	for kind, want := range map[history.Kind]bool{history.Write: false, history.Delete: true, "a model's own words": false} {
		dir, result := stored(t, "", violationBy(anomaly.LostCommit, kind))
		if got := OriginalIn(saved, "").DiffersFrom(OutcomeIn(dir, result, "", nil)); got != want {
			t.Errorf("a lost %s: differs is %v", kind, got)
		}
	}
}
