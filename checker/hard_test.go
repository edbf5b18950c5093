package checker

import (
	"math"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// hardHistories are of correct systems, and defeat a plain search.
var hardHistories = []struct {
	name   string
	busy   busy
	object func() object
	model  Model
	claim  string
}{
	{"short counter", busy{300, 30, 0.1, false}, func() object { return counterObject(1, 5) }, Counter, ""},
	{"long counter", busy{20_000, 30, 0.1, false}, func() object { return counterObject(1, 5) }, Counter, ""},
	{"counter with decrements", busy{2000, 30, 0.1, false}, func() object { return counterObject(-5, 5) }, Counter, ""},
	{"bank", busy{20_000, 30, 0.1, false}, func() object { return bankObject(100) }, Bank(8, 100), ""},
	{"register", busy{20_000, 50, 0.1, false}, func() object { return registerObject(1, 1000) }, Register, ""},
	{"joined registers", busy{20_000, 50, 0.1, true}, func() object { return registerObject(10, 0) }, Register, history.Sequential},
	{"joined transactions", busy{200_000, 100, 0.05, true}, func() object { return storeObject(1000, math.MaxInt64) }, Transactions, history.Serializable},
	{"transactions that repeat values", busy{20_000, 5, 0, false}, func() object { return storeObject(5, 5) }, Transactions, ""},
}

// withClaim returns the run with a guarantee, unless that is empty.
func withClaim(run *history.Run, guarantee string) *history.Run {
	if guarantee != "" {
		run.Manifest.Claim.Guarantees = []string{guarantee}
	}
	return run
}

// plantStaleRead makes a read in the last third find nothing, although its process has read something before. A
// bank's read finds all the money in one account. It returns false for transactions.
func plantStaleRead(run *history.Run) bool {
	all := run.History.Operations
	reads := func(o history.Operation) bool {
		return o.Outcome == history.OK && (o.Kind == history.Read || o.Kind == history.ReadAll)
	}
	for i := len(all) * 2 / 3; i < len(all); i++ {
		follows := func(o history.Operation) bool {
			return reads(o) && o.Process == all[i].Process && o.Key == all[i].Key && !o.Output.IsNone()
		}
		if reads(all[i]) && slices.ContainsFunc(all[:i], follows) {
			all[i].Output = history.Value{}
			if all[i].Kind == history.ReadAll {
				all[i].Output = history.Ints(800, 0, 0, 0, 0, 0, 0, 0)
			}
			return true
		}
	}
	return false
}

func checkHard(tb testing.TB, run *history.Run, model Model, want Conformance) {
	tb.Helper()
	r := Check(tb.Context(), run, model, Options{Budget: Budget{Time: time.Hour}})
	if r.AsClaimed != want || want == AsClaimed && r.Bank != nil && !r.Bank.Ordered {
		tb.Fatalf("%s, %s: %s %v", r.Verdict, r.AsClaimed, r.Reason, r.Decisions)
	}
}

// peakDuring returns the most memory that the runtime holds while f runs.
func peakDuring(f func()) uint64 {
	debug.FreeOSMemory()
	done, result := make(chan struct{}), make(chan uint64)
	go func() {
		for peak, samples := uint64(0), time.Tick(10*time.Millisecond); ; {
			select {
			case <-samples:
				peak = max(peak, residentBytes())
			case <-done:
				result <- max(peak, residentBytes())
				return
			}
		}
	}()
	f()
	close(done)
	return <-result
}

// BenchmarkHard reports the greatest processor time and memory among its seeds. The memory includes the history.
func BenchmarkHard(b *testing.B) {
	for _, hard := range hardHistories {
		for _, want := range []Conformance{AsClaimed, NotAsClaimed} {
			if want == NotAsClaimed && (hard.model.name == Transactions.name || strings.Contains(hard.name, "decrements")) {
				continue // plantStaleRead would not plant a violation
			}
			b.Run(hard.name+"/"+string(want), func(b *testing.B) {
				took, peak := time.Duration(0), uint64(0)
				for seed := uint64(1); b.Loop(); seed++ {
					run := withClaim(hard.busy.run(seed, hard.object()), hard.claim)
					if want == NotAsClaimed {
						plantStaleRead(run)
					}
					peak = max(peak, peakDuring(func() {
						before := processorTime()
						checkHard(b, run, hard.model, want)
						took = max(took, processorTime()-before)
					}))
				}
				b.ReportMetric(took.Seconds(), "most-cpu-s")
				b.ReportMetric(float64(peak)/1e6, "peak-MB")
			})
		}
	}
}

func TestHardHistoriesAreDecided(t *testing.T) {
	testtier.Full(t, "checks long histories")
	for _, hard := range hardHistories {
		t.Run(hard.name, func(t *testing.T) {
			hard.busy.operations = max(300, hard.busy.operations/20)
			run := withClaim(hard.busy.run(1, hard.object()), hard.claim)
			checkHard(t, run, hard.model, AsClaimed)
			if !strings.Contains(hard.name, "decrements") && plantStaleRead(run) {
				checkHard(t, run, hard.model, NotAsClaimed)
			}
		})
	}
}

func TestRepeatedValuesInLongHistoryGetShortWitness(t *testing.T) {
	testtier.Full(t, "checks long histories")
	run := busy{2000, 5, 0, false}.run(1, storeObject(5, 5))
	end := run.History.Operations[1999].Complete + time.Second
	for _, o := range transact(t, `p7 1 2 ok [["w",0,1],["w",1,1]]
		p7 3 4 ok [["w",0,2],["w",1,2]]
		p8 5 6 ok [["r",0,2],["r",1,1]]`).History.Operations {
		o.Invoke, o.Complete = o.Invoke+end, o.Complete+end
		run.History.Operations = append(run.History.Operations, o)
	}
	r := Check(t.Context(), run, Transactions, Options{Budget: Budget{Time: time.Hour}})
	if r.Verdict != Invalid || len(r.Violations[0].Witness) > 30 || !slices.Contains(r.Transactions.Refuted, history.StrictSerializable) {
		t.Fatalf("%s: %s %v", r.Verdict, r.Reason, r.Violations)
	}
}

func TestCounterBounds(t *testing.T) {
	const concurrent = "p1 n1 increment c 5 [0,9] ok\n p2 n1 increment c 2 [0,9] ok\n"
	for text, want := range map[string]Conformance{
		concurrent + "p3 n1 read c -> 3 [1,2] ok":                              AsClaimed, // no subset, but within the bounds
		concurrent + "p3 n1 read c -> 7 [1,2] ok\n p3 n1 read c -> 2 [3,4] ok": AsClaimed,
		concurrent + "p3 n1 read c -> 5 [10,11] ok":                            NotAsClaimed,
		concurrent + "p3 n1 read c -> 8 [1,2] ok":                              NotAsClaimed,
		"p1 n1 increment c -5 [0,1] ok\n p3 n1 read c -> 0 [2,3] ok":           NotAsClaimed,
	} {
		r := Check(t.Context(), withClaim(script.Parse(t, text), history.CounterBounds), Counter, Options{})
		if broken := r.Guarantees[0].Violation != nil; r.AsClaimed != want || broken != (want == NotAsClaimed) {
			t.Errorf("%s: %s with %+v, want %s", text, r.AsClaimed, r.Guarantees, want)
		}
	}
}

// Sums of large amounts cannot be matched by a search, and the reason names the claim that can be checked.
func TestUndecidedCounterOffersBounds(t *testing.T) {
	testtier.Full(t, "exhausts the search's budget")
	run := &history.Run{}
	for i := range 60 {
		run.History.Operations = append(run.History.Operations, history.Operation{
			Process: i, Kind: history.Increment, Input: history.Ints(int64(1000*i + 1001)), Complete: 1, Outcome: history.Info})
	}
	run.History.Operations = append(run.History.Operations,
		history.Operation{Process: 61, Kind: history.Increment, Input: history.Ints(1000), Complete: 1, Outcome: history.OK},
		history.Operation{Process: 60, Kind: history.Read, Output: history.Ints(900_500), Invoke: 1, Complete: 2, Outcome: history.OK})
	options := Options{Budget: Budget{Time: time.Second, MemoryBytes: 1 << 20}}
	if r := Check(t.Context(), run, Counter, options); r.Verdict != Unknown || !strings.Contains(r.Reason, `--claim "counter bounds"`) {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
	if r := Check(t.Context(), withClaim(run, history.CounterBounds), Counter, Options{}); r.AsClaimed != AsClaimed {
		t.Errorf("%s: %s", r.AsClaimed, r.Reason)
	}
}

func TestBankUnderIsolationClaims(t *testing.T) {
	const (
		right = "p1 n1 transfer b 0 1 4 [0,1] ok\n p2 n1 read-all b -> 6 14 [2,3] ok"
		stale = "p1 n1 transfer b 0 1 4 [0,1] ok\n p2 n1 read-all b -> 10 10 [2,3] ok"
		early = "p2 n1 read-all b -> 6 14 [0,1] ok\n p1 n1 transfer b 0 1 4 [2,3] ok"
		made  = "p1 n1 transfer b 0 1 4 [0,1] ok\n p2 n1 read-all b -> 1 19 [2,3] ok"
		skew  = "p1 n1 transfer b 0 1 4 [0,3] ok\n p2 n1 read-all b -> 10 14 [1,2] ok"
	)
	for _, test := range []struct {
		history, level string
		verdict        guarantees.Verdict
		want           Conformance
	}{
		{right, history.SnapshotIsolation, guarantees.Holds, AsClaimed},
		{right, history.StrictSerializable, guarantees.Holds, AsClaimed},
		{stale, history.Serializable, guarantees.Holds, AsClaimed},
		{stale, history.StrongSessionSerializable, guarantees.Unknown, Undecided},
		{stale, history.StrongSnapshot, guarantees.Broken, NotAsClaimed},
		{early, history.Serializable, guarantees.Holds, AsClaimed},
		{early, history.StrictSerializable, guarantees.Broken, NotAsClaimed},
		{made, history.Serializable, guarantees.Broken, NotAsClaimed},
		{skew, history.SnapshotIsolation, guarantees.Broken, NotAsClaimed},
		{skew, history.ReadCommitted, guarantees.Unknown, Undecided},
	} {
		r := Check(t.Context(), withClaim(script.Parse(t, test.history), test.level), Bank(2, 10), Options{})
		if r.Guarantees[0].Verdict != test.verdict || r.AsClaimed != test.want {
			t.Errorf("%s under %s: %s and %s, want %s and %s", test.history, test.level, r.Guarantees[0].Verdict, r.AsClaimed, test.verdict, test.want)
		}
	}
	run := withClaim(script.Parse(t, skew), history.SnapshotIsolation)
	if r := Check(t.Context(), run, BankOf(BankRules{Accounts: 2, Total: 20}), Options{}); r.AsClaimed != NotAsClaimed || r.Violations[0].Anomaly != anomaly.WrongCount {
		t.Errorf("with only a total: %s, %v", r.AsClaimed, r.Violations)
	}
}
