package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// fault returns the events of a fault on one node, with times in seconds.
func fault(number int, family, node string, from, to time.Duration) []history.Event {
	inject := history.Event{Time: from * time.Second, Type: history.Inject, Fault: number, Family: family, Nodes: []string{node}}
	if family == "partition" {
		for _, other := range slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(n string) bool { return n == node }) {
			inject.Links = append(inject.Links, node+">"+other, other+">"+node)
		}
	}
	heal := inject
	heal.Time, heal.Type = to*time.Second, history.Heal
	return []history.Event{inject, heal}
}

func clockFault(number int, node string, from time.Duration, offset time.Duration) []history.Event {
	events := fault(number, "clock", node, from, from+1)
	events[0].Clock = &history.Clock{Offset: offset}
	return events
}

// A verdictCase is a history, the verdict that it must get, and a part of what the result must say.
type verdictCase struct {
	model   Model
	history string
	events  []history.Event
	want    Conformance
	says    string
}

func checkCases(t *testing.T, claim history.Claim, cases map[string]verdictCase) {
	t.Helper()
	for name, c := range cases {
		r := checkScript(t, c.model, c.history, claim, c.events...)
		said := r.Why() + "\n" + r.NotTested.String()
		for _, p := range r.Promises {
			if p.Named && p.Status == NotChecked {
				said += "\nnot checked (" + p.Name + ")"
			}
		}
		for _, v := range r.Foremost(claim) {
			said += "\n" + v.Sentence
		}
		absent, negated := strings.CutPrefix(c.says, "not: ")
		if r.AsClaimed != c.want || strings.Contains(said, absent) == negated {
			t.Errorf("%s: got %s, want %s and %q:\n%s", name, r.AsClaimed, c.want, c.says, said)
		}
	}
}

func TestWhichFaultsExcuseALoss(t *testing.T) {
	const (
		kept    = "p1 n1 add s 1 [1,2] ok; final at 190; p1 n1 read-all s -> 1 [191,192] ok;"
		lost    = kept + "p1 n1 add s 2 [30,31] ok;"
		shown   = lost + "p1 n1 read-all s -> 1 2 [70,71] ok;"
		covered = "final at 190; p1 n1 write x 1 [20,21] ok; p1 n1 write x 2 [22,23] ok; p2 n2 cas x 1 3 [30,31] ok;" +
			"p1 n1 write x 4 [60,61] ok; p1 n1 read x -> 4 [191,192] ok"
	)
	cut, near, late := fault(1, "partition", "n1", 10, 50), fault(2, "pause", "n3", 29, 33), fault(3, "kill", "n1", 100, 101)
	checkCases(t, guaranteeing("loses at most 3s"), map[string]verdictCase{
		"its own clock":            {Set, lost, clockFault(1, "n1", 30, time.Second), AsClaimed, ""},
		"another clock":            {Set, lost, clockFault(1, "n3", 30, time.Second), NotAsClaimed, "no fault can have destroyed"},
		"a pause of a peer":        {Set, lost, near, AsClaimed, ""},
		"a pause beyond a cut":     {Set, lost, slices.Concat(cut, near), NotAsClaimed, "a bound of 19.000 s"},
		"which its clients felt":   {Set, lost + "p2 n1 add s 3 [30,32] info", slices.Concat(cut, near), AsClaimed, ""},
		"shown by all, much later": {Set, shown + "p2 n2 read-all s -> 1 2 [70,71] ok", slices.Concat(near, late), NotAsClaimed, "every serving node"},
		"one replica never had it": {Set, shown + "p2 n2 read-all s -> 1 [70,71] ok", slices.Concat(near, late), AsClaimed, ""},
		"shown too soon":           {Set, lost + "p1 n1 read-all s -> 1 2 [35,36] ok", slices.Concat(near, late), AsClaimed, ""},
		"covered by a later write": {Register, covered, late, NotAsClaimed, "swapped x from 1 to 3"},
		"covered, near a fault":    {Register, covered, near, AsClaimed, ""},
	})
}

func TestClockErrorsDoNotAddUp(t *testing.T) {
	const reordered = "p1 n1 write x 1 [20,21] ok; p2 n2 write x 2 [24,25] ok; final at 90; p1 n1 read x -> 1 [91,92] ok"
	ahead := clockFault(1, "n1", 1, 2*time.Second)
	checkCases(t, guaranteeing(history.LastWriterWins), map[string]verdictCase{
		"twice ahead":      {Register, reordered, slices.Concat(ahead, clockFault(2, "n1", 5, 2*time.Second)), NotAsClaimed, `it would take "last writer wins within 1s"`},
		"ahead and behind": {Register, reordered, slices.Concat(ahead, clockFault(2, "n2", 5, -time.Second)), AsClaimed, "not checked (last writer wins)"},
	})
}

func TestBoundOnConvergence(t *testing.T) {
	const (
		agreed = "final at 190; p1 n1 read x -> 2 [191,192] ok; p2 n2 read x -> 2 [191,192] ok;"
		writes = "p1 n1 write x 1 [1,2] ok; p1 n1 write x 2 [10,11] ok;"
		late   = agreed + writes + "p2 n2 read x -> 1 [30,31] ok;"
		// Each value is overwritten before it is due.
		hot = "p1 n1 write x 7 [1,2] ok; p1 n1 write x 8 [20,21] ok; p1 n1 read x -> 8 [22,23] ok; p1 n1 write x 9 [24,25] ok;" +
			"p1 n1 write x 2 [28,29] ok; p1 n1 read x -> 2 [32,33] ok;" + agreed
		counted = "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [20,21] ok; p1 n1 read c -> 2 [22,23] ok; p1 n1 read c -> 2 [32,33] ok;" +
			"p1 n1 increment c 1 [40,41] ok; final at 190; p1 n1 read c -> 3 [191,192] ok; p2 n2 read c -> 3 [191,192] ok;"
		short = writes + "final at 13; p1 n1 read x -> 2 [13,14] ok;"
	)
	checkCases(t, guaranteeing("converges within 5s"), map[string]verdictCase{
		"late before the end":     {Register, late, nil, NotAsClaimed, "n2 still lacked"},
		"during a fault":          {Register, late, fault(1, "pause", "n3", 12, 40), AsClaimed, "not: not checked"},
		"soon after a fault":      {Register, late, fault(1, "pause", "n3", 12, 26), AsClaimed, ""},
		"long after a fault":      {Register, late, fault(1, "pause", "n3", 12, 24), NotAsClaimed, ""},
		"a node has not returned": {Register, late + "p3 n3 read x [25,26] fail down; p3 n3 read y [27,28] ok", fault(1, "kill", "n3", 12, 24), AsClaimed, ""},
		"TCP may not have":        {Register, late, fault(1, "partition", "n3", 12, 20), AsClaimed, ""},
		"a key that is busy":      {Register, hot + "p2 n2 read x -> 7 [30,31] ok", nil, NotAsClaimed, "n2 still lacked"},
		"busy, and in time":       {Register, hot + "p2 n2 read x -> 8 [29,30] ok", nil, AsClaimed, ""},
		"a counter":               {Counter, counted + "p2 n2 read c -> 1 [30,31] ok", nil, NotAsClaimed, "n2 still lacked"},
		"a counter in time":       {Counter, counted + "p2 n2 read c -> 1 [25,26] ok", nil, AsClaimed, ""},
		"the run ends too soon":   {Register, short + "p2 n2 read x -> 1 [13,14] ok", nil, Undecided, "ended before the bound"},
		"with nothing missing":    {Register, short + "p2 n2 read x -> 2 [13,14] ok", fault(1, "pause", "n3", 3, 12), AsClaimed, "not checked (converges within 5s)"},
	})
}

func TestAnOlderWriteOfTheSameValueIsNoLateArrival(t *testing.T) {
	const written = "p1 n1 write x 2 -> 100 [1,2] ok; p1 n1 write x 2 -> 200 [3,4] ok; final at 20; p1 n1 read x -> 100 2 [21,22] ok;"
	claim := history.Claim{Expect: []string{"lost commit", "stale read"}, Guarantees: []string{"converges within 5s"}}
	checkCases(t, claim, map[string]verdictCase{
		"lost": {VersionedRegister, written + "p2 n2 read x -> 100 2 [23,24] ok", nil, AsClaimed, ""},
		"late": {VersionedRegister, written + "p2 n2 read x -> 200 2 [23,24] ok", nil, NotAsClaimed, "n1 lacks 1 of 2"},
	})
}

func TestRunShorterThanTheStalenessBound(t *testing.T) {
	const written = "p1 n1 write x 1 [1,2] ok; final at 20;"
	checkCases(t, guaranteeing("stale by at most 60s"), map[string]verdictCase{
		"all is lost":     {Register, written + "p1 n1 read x [21,22] ok", nil, Undecided, "ended before the bound"},
		"nothing is lost": {Register, written + "p1 n1 read x [3,4] ok; p1 n1 read x -> 1 [21,22] ok", nil, AsClaimed, "not checked (stale by at most 60s)"},
	})
}

func TestInapplicableGuaranteeAllowsNothing(t *testing.T) {
	const (
		written = "p1 n1 write x 1 [1,2] ok; final at 20; p2 n2 read x [3,4] ok;"
		stale   = written + "p1 n1 read x -> 1 [21,22] ok; p2 n2 read x -> 1 [21,22] ok"
		lost    = written + "p1 n1 read x [21,22] ok; p2 n2 read x [21,22] ok"
	)
	expecting := history.Claim{Expect: []string{"stale read"}, Guarantees: []string{history.AddWins}}
	for _, claim := range []history.Claim{expecting, guaranteeing(history.AddWins, history.Converges)} {
		checkCases(t, claim, map[string]verdictCase{
			"stale": {Register, stale, nil, Undecided, "cannot check add wins: the check needs a set workload"},
			"lost":  {Register, lost, nil, Undecided, "the check needs a set workload"},
		})
	}
}

func TestHealthyReplicasMustAgreeInTheEnd(t *testing.T) {
	const split = "p1 n1 increment c 1 [1,2] ok; p2 n2 read c -> 1 [3,4] ok; p1 n1 increment c 1 [13,14] ok;"
	events := append(fault(1, "partition", "n2", 10, 12), history.Event{Time: 20 * time.Second, Type: history.PhaseBegins, Phase: history.Settling, Detail: "nodes disagreed"})
	checkCases(t, guaranteeing(history.LinearizableWhenHealthy), map[string]verdictCase{
		"after minutes": {Counter, split + "final at 300; p1 n1 read c -> 2 [301,302] ok; p2 n2 read c -> 1 [301,302] ok", events, NotAsClaimed, "after the last fault"},
		"after seconds": {Counter, split + "final at 30; p1 n1 read c -> 2 [31,32] ok; p2 n2 read c -> 1 [31,32] ok", events, AsClaimed, ""},
	})
}

func TestAdviceFitsTheCause(t *testing.T) {
	const writes = "p1 n1 write x 1 [1,2] ok; p2 n2 write x 2 [3,4] ok; final at 30;"
	waited := []history.Event{{Time: 20 * time.Second, Type: history.PhaseBegins, Phase: history.Settling, Detail: "nodes disagreed"}}
	checkCases(t, guaranteeing(history.LastWriterWins, history.Converges), map[string]verdictCase{
		"lag":       {Register, writes + "p1 n1 read x -> 1 [31,32] ok; p2 n2 read x -> 2 [31,32] ok", waited, NotAsClaimed, "--settle-timeout"},
		"conflict":  {Register, writes + "p1 n1 read x -> 2 [31,32] ok; p2 n2 read x -> 1 [31,32] ok", waited, NotAsClaimed, "resolves conflicts"},
		"inversion": {Register, writes + "p1 n1 read x -> 1 [31,32] ok; p2 n2 read x -> 1 [31,32] ok", waited, NotAsClaimed, "not: --settle-timeout"},
		"loss":      {Set, "p1 n1 add s 1 [1,2] ok; p1 n1 read-all s -> 1 [3,4] ok; final at 30; p1 n1 read-all s [31,32] ok", waited, NotAsClaimed, "not: --settle-timeout"},
	})
}

func TestKnownLossAcceptsOnlyItsSymptoms(t *testing.T) {
	const (
		lost  = "final at 90; p1 n1 write x 1 [1,2] ok; p1 n1 read x [91,92] ok;"
		stale = "p1 n1 write y 1 [20,21] ok; p1 n1 read y -> 1 [91,92] ok;"
	)
	kill := fault(1, "kill", "n2", 10, 11)
	checkCases(t, history.Claim{Known: map[string]string{"lost commit after restart": "bug 7"}}, map[string]verdictCase{
		"the loss":            {Register, lost, kill, AsClaimed, ""},
		"before its event":    {Register, lost + "p1 n1 read x [3,4] ok", kill, NotAsClaimed, ""},
		"on its node":         {Register, lost + stale + "p2 n2 read y [22,23] ok", kill, AsClaimed, ""},
		"elsewhere":           {Register, lost + stale + "p3 n3 read y [22,23] ok", kill, NotAsClaimed, ""},
		"when nothing's lost": {Register, "final at 90;" + stale + "p2 n2 read y [22,23] ok", kill, NotAsClaimed, ""},
	})
}

func TestCaveatsOfWeakHistories(t *testing.T) {
	const (
		served     = "p1 n1 write x 1 [1,2] ok; p1 n1 read x -> 1 [30,31] ok;"
		increments = "p1 n1 increment c 1 [1,2] ok; p2 n1 increment c 1 [3,4] info;"
	)
	pause := fault(1, "pause", "n1", 10, 20)
	swaps := served + "p1 n1 cas x 1 2 [32,33] ok;"
	var writes, errors string
	for i := range 10 {
		writes += fmt.Sprintf("p2 n2 write y %d [%d,%d] ok;", i+1, 40+2*i, 41+2*i)
		errors += fmt.Sprintf("p3 n2 cas z 1 2 [%d,%d] fail with an error;", 40+2*i, 41+2*i)
	}
	checkCases(t, history.Claim{}, map[string]verdictCase{
		"it fails at a node":   {Register, swaps + writes + errors, nil, AsClaimed, "never succeeded (cas at n2)"},
		"at a read-only node":  {Register, swaps + errors + "p2 n2 read x -> 2 [70,71] ok", nil, AsClaimed, "not: never succeeded"},
		"an operation fails":   {Register, served + "p1 n1 cas x 1 2 [3,4] fail with an error", nil, AsClaimed, "never succeeded (cas)"},
		"idle during faults":   {Register, served + "p2 n1 read x [11,12] info", pause, AsClaimed, "while a fault was active"},
		"served during faults": {Register, served + "p2 n1 read x [11,12] info; p3 n2 read x -> 1 [11,12] ok", pause, AsClaimed, "not: while a fault"},
		"room for a duplicate": {Counter, increments + "p1 n1 read c -> 2 [5,6] ok", nil, AsClaimed, "applied twice"},
		"no room":              {Counter, increments + "p1 n1 read c -> 1 [5,6] ok", nil, AsClaimed, "not: applied twice"},
	})
}
