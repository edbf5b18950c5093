package checker

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// promisingRun returns the run of a correct store under three kills, which has recorded the default promises.
func promisingRun() *history.Run {
	run := serviceRun(func(time.Duration) bool { return true })
	run.Manifest.Defaults = defaults.Set{defaults.Tested, defaults.WholeData}
	run.Manifest.Derived.Faults = true
	return run
}

func TestWhatTheUserWroteMustBeTested(t *testing.T) {
	const bound = "stale by at most 10m"
	for name, c := range map[string]struct {
		claim  history.Claim
		change func(*history.Manifest)
		want   Conformance
	}{
		"only defaults, of which a restart is not tested": {history.Claim{}, nil, AsClaimed},
		"a guarantee of another workload":                 {guaranteeing("linearizable", "serializable"), nil, Undecided},
		"an anomaly of another workload":                  {history.Claim{Forbid: []string{"G2-item"}}, nil, Undecided},
		"a guarantee without an occasion":                 {guaranteeing("linearizable writes"), nil, Undecided},
		"the same under the user's timing":                {guaranteeing("linearizable writes"), func(m *history.Manifest) { m.Derived.Faults = false }, Undecided},
		"the same in a run that did not record the rule":  {guaranteeing("linearizable writes"), func(m *history.Manifest) { m.Defaults = nil }, AsClaimed},
		"a bound that a simulation waits for":             {guaranteeing(bound), func(m *history.Manifest) { m.Virtual = true }, Undecided},
		"a bound that no real trial waits for":            {guaranteeing(bound), nil, AsClaimed},
		"a bound that the user's timing rules out":        {guaranteeing(bound), func(m *history.Manifest) { m.Virtual, m.Derived.Faults = true, false }, AsClaimed},
	} {
		run := promisingRun()
		run.Manifest.Claim = c.claim
		if c.change != nil {
			c.change(&run.Manifest)
		}
		if got := Check(t.Context(), run, Register, Options{}); got.AsClaimed != c.want {
			t.Errorf("%s: got %s (%s), want %s", name, got.AsClaimed, got.Why(), c.want)
		}
	}
}

func TestNamedFaultsMustHappen(t *testing.T) {
	kill := func(variants ...requested.Variant) requested.Family {
		return requested.Family{Name: "kill", Named: true, Variants: variants}
	}
	at := func(pattern string) requested.Variant {
		return requested.Variant{Word: "kill@" + pattern, Pattern: pattern}
	}
	for name, c := range map[string]struct {
		family requested.Family
		why    string
	}{
		"injected":              {kill(), ""},
		"never due":             {requested.Family{Name: "pause", Named: true}, "ended before a pause fault was due"},
		"skipped":               {requested.Family{Name: "partition", Named: true}, "needs two nodes"},
		"chosen by Rashomon":    {requested.Family{Name: "partition"}, ""},
		"if supported":          {requested.Family{Name: "partition", Named: true, IfSupported: true}, ""},
		"a skipped shape":       {kill(requested.Variant{Word: "kill:minority", Shape: "minority"}), "needs three nodes"},
		"a trigger that came":   {kill(at("became leader")), ""},
		"a trigger with a typo": {kill(at("became laeder")), `probably a typo: n1 logged "became leader"`},
		"an unknown line":       {kill(at("installed snapshot")), "Check the pattern for a typo"},
	} {
		run := promisingRun()
		run.Dir = t.TempDir()
		logs := filepath.Join(run.Dir, history.LogsDir, "n1")
		if err := os.MkdirAll(logs, 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(logs, "stderr.log"), []byte("became leader in term 2\n"), 0o666); err != nil {
			t.Fatal(err)
		}
		first := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == history.Inject })
		run.Events[first].Moment = &history.Moment{Pattern: "became leader", Writer: "n1"}
		run.Events = slices.Insert(run.Events, first,
			history.Event{Time: 10 * time.Second, Type: history.Skip, Family: "partition", Reason: "it needs two nodes"},
			history.Event{Time: 10 * time.Second, Type: history.Skip, Family: "kill", Shape: "minority", Reason: "it needs three nodes"})
		run.Manifest.RequestedFaults = []requested.Family{c.family}
		got := Check(t.Context(), run, Register, Options{})
		if (got.AsClaimed == AsClaimed) != (c.why == "") || !strings.Contains(got.Why(), c.why) {
			t.Errorf("%s: got %s (%s), want %q", name, got.AsClaimed, got.Why(), c.why)
		}
	}
}

func TestDataMustBeWholeUnlessTheClaimNamesTheAnomaly(t *testing.T) {
	for anomaly, c := range map[string]struct {
		history string
		claim   history.Claim
	}{
		"replica diverged": {
			"p1 n1 add s 1 [20,21] ok; partition n2 from 19 to 22; final at 90; p1 n1 read-all s -> 1 [91,92] ok; p2 n2 read-all s [91,92] ok",
			history.Claim{Expect: []string{"stale read", "lost commit"}},
		},
		"lost commit": {
			"p1 n1 add s 1 [1,2] ok; final at 90; p1 n1 read-all s [91,92] ok; p2 n2 read-all s [91,92] ok",
			guaranteeing("converges"),
		},
		"duplicate elements": {"p1 n1 add s 1 [1,2] ok; final at 90; p1 n1 read-all s -> 1 1 [91,92] ok", history.Claim{}},
	} {
		check := func(promised defaults.Set, allow ...string) Result {
			run := script.Parse(t, strings.ReplaceAll(c.history, ";", "\n"))
			run.Manifest.Version, run.Manifest.File, run.Manifest.Defaults = history.Version, "store.yaml", promised
			run.Manifest.Claim = c.claim
			run.Manifest.Claim.Allow = allow
			return Check(t.Context(), run, Set, Options{})
		}
		whole := defaults.Set{defaults.WholeData}
		failed := check(whole)
		line := "add claims: {allow: [" + anomaly + "]} to store.yaml"
		if failed.AsClaimed != NotAsClaimed || !strings.Contains(failed.Foremost(c.claim)[0].Sentence, line) {
			t.Errorf("%s: got %s with %+v, want a failure that says %q", anomaly, failed.AsClaimed, failed.Violations, line)
		}
		if allowed := check(whole, anomaly); allowed.AsClaimed == NotAsClaimed {
			t.Errorf("%s: it fails although it is allowed: %+v", anomaly, allowed.Violations)
		}
		if stored := check(nil); stored.AsClaimed == NotAsClaimed || len(stored.Notes) == 0 {
			t.Errorf("%s: a run without the default is %s, with the notes %q", anomaly, stored.AsClaimed, stored.Notes)
		}
	}
}

func TestHistoryWithoutUpdatesIsInconclusive(t *testing.T) {
	if got := checkScript(t, Set, "p1 n1 read-all s [1,2] ok", history.Claim{}); got.AsClaimed != Undecided || !strings.Contains(got.Why(), "no update") {
		t.Errorf("got %s (%s)", got.AsClaimed, got.Why())
	}
}

func TestResultOfVersion1KeepsItsWarningsAndCaveats(t *testing.T) {
	var got Result
	const stored = `{"version": 1, "verdict": "valid", "warnings": ["It stalled."], "caveats": [{"text": "skipped", "family": "loss"}]}`
	if err := json.Unmarshal([]byte(stored), &got); err != nil {
		t.Fatal(err)
	}
	want := counts.NotTested{{Text: "skipped", Family: "loss"}}
	if got.Verdict != Valid || !slices.Equal(got.Notes, []string{"It stalled."}) || !slices.Equal(got.NotTested, want) {
		t.Errorf("got %+v", got)
	}
}

func TestElementThatWasAddedTwiceMayBeReadTwice(t *testing.T) {
	const added = "p1 n1 add s 2 [0,0.1] ok; p1 n1 remove s 2 [0.2,0.3] ok; p1 n1 add s 1 [1,2] ok; p1 n1 add s 1 [3,4] ok; p1 n1 read-all s -> "
	for read, want := range map[string]Conformance{"1 1": AsClaimed, "1 1 1": NotAsClaimed} {
		if got := checkScript(t, Set, added+read+" [5,6] ok", history.Claim{}); got.AsClaimed != want {
			t.Errorf("%s: got %s (%s), want %s", read, got.AsClaimed, got.Why(), want)
		}
	}
}

func TestOptionalOperationMustWork(t *testing.T) {
	for name, c := range map[string]struct {
		kind    history.Kind
		at      []time.Duration // when it fails
		answers bool            // once, at the end
		want    Conformance
	}{
		"never used":                 {history.Delete, nil, false, AsClaimed},
		"always fails":               {history.Delete, []time.Duration{1, 2, 3}, false, Undecided},
		"works in the end":           {history.Delete, []time.Duration{1, 2, 3}, true, AsClaimed},
		"tried only during faults":   {history.Delete, []time.Duration{10, 60, 110}, false, AsClaimed},
		"a system without that swap": {history.CompareAndSet, []time.Duration{1, 2, 3}, false, AsClaimed},
	} {
		run := promisingRun()
		run.Manifest.Optional = []history.Kind{c.kind}
		o := history.Operation{Process: 9, Node: "n1", Kind: c.kind, Key: "y", Outcome: history.Fail, Error: "405"}
		if c.kind == history.CompareAndSet {
			o.Input = history.Ints(1, 2)
		}
		for _, second := range c.at {
			o.Invoke = second*time.Second + time.Millisecond
			o.Complete = o.Invoke + time.Millisecond
			run.History.Operations = append(run.History.Operations, o)
		}
		if c.answers {
			o.Invoke, o.Complete = 5*time.Second, 6*time.Second
			o.Outcome, o.Error = history.OK, ""
			read := history.Operation{Process: 9, Node: "n1", Kind: history.Read, Key: "y", Invoke: 161 * time.Second, Complete: 162 * time.Second, Outcome: history.OK}
			run.History.Operations = append(run.History.Operations, o, read)
		}
		if got := Check(t.Context(), run, Register, Options{}); got.AsClaimed != c.want {
			t.Errorf("%s: got %s (%s), want %s", name, got.AsClaimed, got.Why(), c.want)
		}
	}
}
