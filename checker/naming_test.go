package checker

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestClaimsDependOnTheWholeHistory(t *testing.T) {
	const (
		zero      = "p9 - write x 0 [0,0] ok;" // the initial value
		early     = "p1 n1 read x -> 5 [1,2] ok; p1 n1 read x -> 6 [3,4] ok; p1 n1 read x -> 7 [5,6] ok; p1 n1 read x -> 8 [7,8] ok;"
		late      = "p2 n1 write x 5 [11,12] ok; p2 n1 write x 6 [13,14] ok; p2 n1 write x 7 [15,16] ok; p2 n1 write x 8 [17,18] ok;"
		staleRead = "p1 n1 write x 1 [1,2] ok; p1 n1 write x 2 [3,4] ok; p2 n1 read x -> 1 [5,6] ok;"
	)
	claiming := func(guarantees ...string) history.Claim { return history.Claim{Guarantees: guarantees} }
	allowing := func(name anomaly.Name) history.Claim { return history.Claim{Allow: []string{string(name)}} }
	for _, test := range []struct {
		name, history string
		model         Model
		claim         history.Claim
		want          Conformance
	}{
		{"the initial value after a write", zero + "p1 n1 write x 4 [1,2] ok; p1 n1 read x -> 0 [3,4] ok", Register, claiming("read your writes"), NotAsClaimed},
		{"the initial value is written again", zero + "p1 n1 write x 4 [1,2] ok; p1 n1 read x -> 0 [3,4] ok; p2 n1 write x 0 [5,6] ok", Register, claiming("sequential"), AsClaimed},
		{"nothing despite an initial value", zero + "p1 n1 write x 4 [1,2] ok; p2 n1 read x [3,4] ok", Register, allowing(anomaly.StaleRead), NotAsClaimed},
		{"a client's write at time 0", "p9 n1 write x 0 [0,0] ok; p1 n1 write x 4 [1,2] ok; p1 n1 read x -> 0 [3,4] ok", Register, claiming("sequential"), AsClaimed},

		{"values that are written later", early + late, Register, claiming("sequential"), AsClaimed},
		{"later, with real time", early + late, Register, claiming("monotonic reads", "linearizable writes"), NotAsClaimed},
		{"later, and forbidden", early + late, Register, history.Claim{Guarantees: []string{"sequential"}, Forbid: []string{"phantom read"}}, NotAsClaimed},
		{"later, and out of order", early + "p1 n1 read x -> 5 [9,10] ok;" + late, Register, claiming("monotonic reads"), NotAsClaimed},
		{"later, and then one whose write failed", early + late + "p3 n1 write x 9 [19,20] fail; p1 n1 read x -> 9 [21,22] ok", Register, claiming("monotonic reads"), NotAsClaimed},
		{"later by the reader itself", "p1 n1 read x [1,2] ok; p1 n1 read x [3,4] ok; p1 n1 read x -> 5 [5,6] ok; p1 n1 write x 5 [7,8] ok", Register, claiming("monotonic reads"), NotAsClaimed},
		{"an element that is added later", "p1 n1 read-all s -> 5 [1,2] ok; p2 n1 add s 5 [3,4] ok", Set, claiming("sequential"), Undecided},

		{
			"a swap that rightly failed", "p0 n1 write x 1 [1,2] info; p2 n1 read x -> 1 [2.1,2.2] ok; p3 n1 write x 2 [3,4] ok; p1 n1 cas x 1 3 [5,6] fail; p2 n1 read x -> 1 [7,8] ok",
			Register, allowing(anomaly.StaleRead), AsClaimed,
		},
		{
			"a swap that wrongly failed", zero + "p1 n1 cas x 0 3 [0.1,0.2] fail;" + staleRead,
			Register, allowing(anomaly.StaleRead), NotAsClaimed,
		},
		{"a version that went back behind a stale read", "p1 n1 write x 1 -> 1 [1,2] ok; p1 n1 write x 2 -> 2 [3,4] ok; p2 n1 read x -> 1 1 [5,6] ok; p1 n1 cas x 1 3 -> 3 [7,8] ok", VersionedRegister, allowing(anomaly.StaleRead), NotAsClaimed},
		{
			"an old value that is written again", "p0 n1 write x 1 [1,2] ok; p0 n1 cas x 1 2 [3,4] info; p1 n1 read x -> 2 [5,6] ok; p1 n1 write x 1 [7,8] ok; p1 n1 read x -> 1 [9,10] ok; p2 n1 read x -> 9 [1,2] ok",
			Register, history.Claim{Allow: []string{"phantom read", "dirty read"}}, AsClaimed,
		},
		{
			"a version that no write reported", "p0 n1 write x 2 [1,2] info; p1 n1 write x 4 [3,4] info; p2 n1 cas x 4 5 -> 3 [5,6] ok; p3 n1 read x -> 1 2 [7,8] ok",
			VersionedRegister, claiming("stale by at most 1 version"), NotAsClaimed,
		},
		{
			"a stale read of a lost commit", "p1 n1 write x 1 [1,2] ok; p1 n1 write x 2 [3,4] ok; p1 n1 cas x 2 3 [5,6] ok; p1 n1 cas x 1 4 [7,8] ok; p1 n1 cas x 4 5 [9,10] ok; final 11; p2 n1 read x -> 5 [11,12] ok; p3 n1 read x -> 2 [13,14] ok",
			Register, allowing(anomaly.LostCommit), NotAsClaimed,
		},
		{"versions against the order of a process", "p1 n1 write x 1 -> 7 [1,2] ok; p1 n1 write x 2 -> 5 [3,4] ok", VersionedRegister, claiming("sequential"), NotAsClaimed},
		{"versions against real time", "p1 n1 write x 1 -> 7 [1,2] ok; p2 n1 write x 2 -> 5 [3,4] ok", VersionedRegister, claiming("linearizable writes"), NotAsClaimed},
		{"a count that is no sum", "p1 n1 increment c 2 [1,2] ok; p1 n1 increment c 5 [3,4] ok; p2 n1 read c -> 4 [5,6] ok; p2 n1 read c -> 7 [7,8] ok", Counter, allowing(anomaly.StaleRead), NotAsClaimed},
		{
			"reads at odds behind a phantom", "p1 n1 add s 1 [1,9] ok; p2 n1 add s 2 [1,9] ok; p3 n1 read-all s -> 1 [2,5] ok; p4 n1 read-all s -> 2 9 [2,5] ok",
			Set, allowing(anomaly.PhantomRead), NotAsClaimed,
		},
		{
			"an empty queue that a loss explains", "p0 n1 enqueue q 1 [2,3] ok; p0 n1 enqueue q 2 [4,5] ok; p1 n1 dequeue q [5,8] ok; p0 n1 dequeue q -> 1 [6,8] ok; p0 n1 dequeue q [9,10] ok",
			Queue, allowing(anomaly.LostCommit), AsClaimed,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := bare(t, test.history)
			for i, o := range run.History.Operations {
				run.History.Operations[i].Node = strings.TrimPrefix(o.Node, "-")
			}
			run.Manifest.Claim = test.claim
			if result := Check(t.Context(), run, test.model, Options{}); result.AsClaimed != test.want {
				t.Errorf("%s, want %s: %s", result.AsClaimed, test.want, explanation(result))
			}
		})
	}
}

func TestRetriedTransactionNeedsRealTime(t *testing.T) {
	imported, err := jepsen.Read(strings.NewReader(`
		{:process 0, :type :invoke, :f :txn, :value [[:w 1 1]]} {:process 0, :type :fail, :f :txn, :value [[:w 1 1]]}
		{:process 1, :type :invoke, :f :txn, :value [[:r 1 nil]]} {:process 1, :type :ok, :f :txn, :value [[:r 1 1]]}
		{:process 2, :type :invoke, :f :txn, :value [[:w 1 1]]} {:process 2, :type :ok, :f :txn, :value [[:w 1 1]]}`), jepsen.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for guarantee, want := range map[string]Conformance{
		history.Serializable: AsClaimed, history.StrictSerializable: NotAsClaimed, history.Sequential: Undecided,
	} {
		run := &history.Run{History: imported.History}
		run.Manifest.Claim.Guarantees = []string{guarantee}
		if result := Check(t.Context(), run, Transactions, Options{}); result.AsClaimed != want {
			t.Errorf("%s: %s, want %s: %s", guarantee, result.AsClaimed, want, explanation(result))
		}
	}
}

func TestInitialValueSurvivesExport(t *testing.T) {
	const edn = `{:process 0, :type :invoke, :f :write, :value [:a 1]} {:process 0, :type :ok, :f :write, :value [:a 1]}
		{:process 0, :type :invoke, :f :write, :value [:b 4]} {:process 0, :type :ok, :f :write, :value [:b 4]}
		{:process 0, :type :invoke, :f :read, :value [:b nil]} {:process 0, :type :ok, :f :read, :value [:b 0]}`
	read := func(text, initial string) history.History {
		imported, err := jepsen.Read(strings.NewReader(text), jepsen.Options{Initial: initial})
		if err != nil {
			t.Fatal(err)
		}
		return imported.History
	}
	first := read(edn, "0")
	var exported, saved bytes.Buffer
	if err := jepsen.Write(&exported, &history.Run{History: first}); err != nil {
		t.Fatal(err)
	}
	if err := runfiles.WriteHistory(&saved, first); err != nil {
		t.Fatal(err)
	}
	loaded, err := history.ReadHistory(&saved)
	if err != nil {
		t.Fatal(err)
	}
	for name, h := range map[string]history.History{
		"imported": first, "saved": loaded, "exported": read(exported.String(), ""), "exported and given again": read(exported.String(), "0"),
	} {
		run := &history.Run{History: h}
		run.Manifest.Claim.Guarantees = []string{history.Sequential, history.ReadYourWrites}
		for _, g := range Check(t.Context(), run, Register, Options{}).Guarantees {
			if g.Verdict != broken || !strings.Contains(g.Violation.Sentence, "initial value") {
				t.Errorf("%s: %+v", name, g)
			}
		}
	}
}

// Logs that are joined client by client have no usable real time.
func TestLargeJoinedHistories(t *testing.T) {
	testtier.Full(t, "checks long histories")
	for _, workload := range []simulate.Workload{
		{Operations: 20_000, Keys: 10, Concurrency: 50, Unknown: 20, Refusals: true},
		{Operations: 3000, Keys: 3, Concurrency: 10, Unknown: 10, Refusals: true, Distinct: 5},
	} {
		run := &history.Run{History: history.History{Operations: joined(workload.History())}}
		run.Manifest.Claim.Guarantees = []string{history.Sequential, history.MonotonicReads, history.ReadYourWrites}
		if result := Check(t.Context(), run, Register, Options{}); result.AsClaimed != AsClaimed {
			t.Errorf("%+v: %s: %s", workload, result.AsClaimed, result.Why())
		}
		// One more process writes two new values, each twice, and misses its own last write.
		extra := bare(t, "p0 n1 write k0 -1 [1,2] ok; p0 n1 write k0 -1 [3,4] ok; p0 n1 write k0 -2 [5,6] ok; p0 n1 write k0 -2 [7,8] ok; p0 n1 read k0 -> -1 [9,10] ok")
		for _, o := range extra.History.Operations {
			o.Process = 1 << 30
			run.History.Operations = append(run.History.Operations, o)
		}
		if g := Check(t.Context(), run, Register, Options{}).Guarantees[0]; g.Verdict != broken || len(g.Violation.Witness) > 5 {
			t.Errorf("%+v: %+v", workload, g)
		}
	}
}

// joined orders operations by process, and gives them times in that order.
func joined(operations []history.Operation) []history.Operation {
	slices.SortStableFunc(operations, func(a, b history.Operation) int { return a.Process - b.Process })
	for i := range operations {
		operations[i].Invoke, operations[i].Complete = time.Duration(2*i+1), time.Duration(2*i+2)
	}
	return operations
}
