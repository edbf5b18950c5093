package checker_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/witnesstest"
)

// kvScript reads lines of the form "PROCESS KIND INPUT OUTPUT", which run one after another, 10 ms apart. The output
// may be "?" for an unknown outcome, "fail" or "no". A fifth word is how long the operation takes instead of 1 ms. A line
// "wait DURATION" lets time pass.
func kvScript(t *testing.T, script string) *history.Run {
	t.Helper()
	run, now := &history.Run{}, time.Duration(0)
	for line := range strings.Lines(strings.TrimSpace(script)) {
		fields := strings.Fields(line)
		if fields[0] == "wait" {
			wait, err := time.ParseDuration(fields[1])
			if err != nil {
				t.Fatal(err)
			}
			now += wait
			continue
		}
		now += 10 * time.Millisecond
		o := history.Operation{Kind: history.Kind(fields[1]), Key: "kv.", Invoke: now, Complete: now + time.Millisecond, Outcome: history.OK}
		_, err := fmt.Sscan(fields[0], &o.Process)
		if err == nil {
			err = o.Input.UnmarshalJSON([]byte(fields[2]))
		}
		if len(fields) > 4 && err == nil {
			o.Complete, err = time.ParseDuration(fields[4])
			o.Complete += now
		}
		switch fields[3] {
		case "?":
			o.Outcome = history.Info
		case "fail":
			o.Outcome, o.Error = history.Fail, "refused"
		case "no":
			o.Outcome = history.Fail
		default:
			if err == nil {
				err = o.Output.UnmarshalJSON([]byte(fields[3]))
			}
		}
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

type kvCase struct {
	script  string
	want    anomaly.Name // the only one; empty for a valid history
	witness int
}

func checkKVCases(t *testing.T, model checker.Model, cases map[string]kvCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			run := kvScript(t, c.script)
			result := checkWithWitnesses(t, run, model)
			if c.want == "" {
				if result.Verdict != checker.Valid {
					t.Fatalf("%s: %s %+v", result.Verdict, result.Reason, result.Violations)
				}
				return
			}
			other := func(v anomaly.Violation) bool { return v.Anomaly != c.want }
			if result.Verdict != checker.Invalid || slices.ContainsFunc(result.Violations, other) {
				t.Fatalf("%s: %s %+v, want %s", result.Verdict, result.Reason, result.Violations, c.want)
			}
			v := result.Violations[0]
			t.Log(v.Sentence)
			if len(v.Witness) != c.witness {
				t.Errorf("the witness has %d operations, want %d", len(v.Witness), c.witness)
			}
			run.Manifest.Claim.Allow = []string{string(c.want)}
			if allowed := checker.Check(t.Context(), run, model, checker.Options{}); allowed.AsClaimed == checker.NotAsClaimed {
				t.Errorf("allowing %s leaves %+v", c.want, allowed.Violations)
			}
		})
	}
}

const twoPuts = `
	1 put {"key":"a","value":1} {"revision":2}
	1 put {"key":"a","value":2} {"revision":3}
`

func TestKVAnomalies(t *testing.T) {
	checkKVCases(t, checker.KV, map[string]kvCase{
		"valid":      {script: twoPuts + `2 range {"prefix":"","revision":2} {"revision":3,"count":1,"entries":[["a",1,2]]}`},
		"stale read": {twoPuts + `2 get {"key":"a"} {"revision":2,"entries":[["a",1,2]]}`, anomaly.StaleRead, 2},
		"old value":  {twoPuts + `2 get {"key":"a"} {"revision":3,"entries":[["a",1,2]]}`, anomaly.WrongResult, 3},
		"wrong past": {twoPuts + `2 range {"key":"a","revision":2} {"revision":3,"entries":[["a",2,3]]}`, anomaly.WrongResult, 3},
		"count":      {twoPuts + `2 range {"prefix":"","count_only":true} {"revision":3,"count":2}`, anomaly.WrongResult, 1},
		"low count":  {twoPuts + `2 range {"prefix":"","count_only":true} {"revision":3,"count":0}`, anomaly.WrongResult, 2},
		"condition": {twoPuts + `2 kv-txn {"if":[{"key":"a","revision":2}],"then":[{"op":"put","key":"a","value":3}]} {"revision":4,"succeeded":true,"steps":[{}]}`,
			anomaly.WrongResult, 2},
		"reused":    {twoPuts + `2 put {"key":"b","value":3} {"revision":3}` + "\n" + `2 get {"key":"c"} {"revision":3}`, anomaly.RevisionReused, 2},
		"went back": {twoPuts + `2 put {"key":"b","value":3} {"revision":1}`, anomaly.RevisionWentBack, 2},
		"failed put": {twoPuts + `2 put {"key":"b","value":3} fail
			3 get {"key":"b"} {"revision":4,"entries":[["b",3,4]]}`, anomaly.PhantomRead, 2},
		"a hidden delete explains one absence": {script: twoPuts + `2 del {"key":"a"} ?
			3 get {"key":"a"} {"revision":4}`},
		"but needs a free revision": {twoPuts + `2 del {"key":"a"} ?
			3 get {"key":"a"} {"revision":3}`, anomaly.WrongResult, 2},
		"and happens once": {twoPuts + `2 del {"key":"a"} ?
			3 get {"key":"a"} {"revision":4}
			3 put {"key":"a","value":3} {"revision":5}
			3 get {"key":"a"} {"revision":6}`, anomaly.WrongResult, 2},
		"stale without revisions": {`1 put {"key":"a","value":1} {}
			1 put {"key":"a","value":2} {}
			2 get {"key":"a"} {"entries":[["a",1]]}`, anomaly.StaleRead, 3},
	})
}

func TestARangeWithoutRevisionsIsOneSnapshot(t *testing.T) {
	run := kvScript(t, `
		2 range {"prefix":""} {"entries":[["a",1],["b",3]]}
		1 put {"key":"a","value":1} {}
		1 put {"key":"a","value":2} {}
		1 put {"key":"b","value":3} {}`)
	run.History.Operations[0].Complete = time.Second
	result := checker.Check(t.Context(), run, checker.KV, checker.Options{})
	if len(result.Violations) != 1 || result.Violations[0].Anomaly != anomaly.InconsistentSnapshot || len(result.Violations[0].Witness) != 4 {
		t.Errorf("%s: %+v", result.Verdict, result.Violations)
	}
	run.Manifest.Claim.Allow = []string{string(anomaly.InconsistentSnapshot)}
	if result := checker.Check(t.Context(), run, checker.KV, checker.Options{}); result.AsClaimed != checker.AsClaimed {
		t.Errorf("each key is linearizable, but got %s: %s %+v", result.Verdict, result.Reason, result.Violations)
	}
}

func TestMalformedKVHistoriesAreUnknown(t *testing.T) {
	for script, want := range map[string]string{
		twoPuts + `1 put {"key":"b","value":2} {"revision":4}`:                "put twice",
		`1 get {"key":"a"} {"entries":[["a",null]]}`:                          "has no value",
		`1 get {"key":"a"} {"entries":[["a"]]}`:                               "want a value",
		`1 get {"key":"a"} {"revison":2}`:                                     `unknown field "revison"`,
		`1 get {"key":"a"} {"revision":-2}`:                                   "not negative",
		`1 get {"key":"a"} [1]`:                                               "want an object",
		`1 del {"prefix":"a"} {}`:                                             "takes one key",
		`1 kv-txn {"then":[{"op":"del","key":"a"}]} {"succeeded":true}`:       "has 0 results",
		`1 watch-events {} [[["a",1,2]]]`:                                     "no acknowledged watch",
		`1 watch {"key":"a"} {}` + "\n" + `1 watch-events {} [[["a",1.5,2]]]`: "want an integer",
	} {
		if result := checker.Check(t.Context(), kvScript(t, script), checker.Watch, checker.Options{}); result.Verdict != checker.Unknown || !strings.Contains(result.Reason, want) {
			t.Errorf("%s: %s: %s, want %q", script, result.Verdict, result.Reason, want)
		}
	}
}

const watched = `
	2 watch {"prefix":""} {"revision":1}
	1 put {"key":"a","value":1} {"revision":2}
	1 kv-txn {"then":[{"op":"put","key":"b","value":2},{"op":"put","key":"c","value":3}]} {"revision":3,"succeeded":true,"steps":[{},{}]}
	1 del {"key":"a"} {"revision":4,"count":1}
`

func TestWatchAnomalies(t *testing.T) {
	const a, bc, deleted, events = `["a",1,2]`, `["b",2,3],["c",3,3]`, `["a",null,4]`, watched + "2 watch-events {} "
	const silence = "\n" + `2 get {"key":"a"} {"revision":4}` + "\n2 watch-events {} []\nwait %s\n2 watch-events {} []"
	checkKVCases(t, checker.Watch, map[string]kvCase{
		"valid":                           {script: events + `[[` + a + `],[` + bc + `,` + deleted + `],{"progress":9}]`},
		"compaction":                      {script: events + `[[` + a + `],{"compacted":4}]` + fmt.Sprintf(silence, "1m")},
		"missed":                          {events + `[[` + a + `],[` + deleted + `]]`, anomaly.MissedEvent, 4},
		"duplicate":                       {events + `[[` + a + `],[` + a + `]]`, anomaly.DuplicateEvent, 3},
		"out of order":                    {events + `[[` + bc + `],[` + a + `]]`, anomaly.EventOutOfOrder, 4},
		"went back":                       {events + `[[` + bc + `,` + deleted + `],[` + a + `]]`, anomaly.EventWentBack, 4},
		"split":                           {events + `[[` + a + `,["b",2,3]],[["c",3,3]]]`, anomaly.SplitTransaction, 3},
		"half a transaction":              {events + `[[` + a + `,["b",2,3]]]`, anomaly.SplitTransaction, 3},
		"overtaken":                       {events + `[{"progress":2},[` + a + `]]`, anomaly.EarlyProgress, 3},
		"progress for nothing":            {events + `[{"progress":2}]`, anomaly.EarlyProgress, 3},
		"phantom":                         {events + `[[["a",7,2]]]`, anomaly.PhantomEvent, 2},
		"phantom delete":                  {watched + `3 watch {"key":"b"} {"revision":4}` + "\n" + `3 watch-events {} [[["b",null,5]]]`, anomaly.PhantomEvent, 2},
		"before its start":                {watched + `3 watch {"key":"a","revision":9} {"revision":4}` + "\n" + `3 watch-events {} [[` + deleted + `]]`, anomaly.EarlyEvent, 3},
		"begins early":                    {script: watched + `3 watch {"key":"a"} {"revision":4}` + "\n" + `3 watch-events {} [[` + a + `],[` + deleted + `]]`},
		"begins early, skips":             {watched + `3 watch {"prefix":""} {"revision":3}` + "\n" + `3 watch-events {} [[` + a + `],[` + deleted + `]]`, anomaly.MissedEvent, 4},
		"returns to the past":             {watched + `3 watch {"key":"a"} {"revision":3}` + "\n" + `3 watch-events {} [[` + deleted + `],[` + a + `]]`, anomaly.EarlyEvent, 3},
		"progress before it":              {watched + `3 watch {"key":"a","revision":9} {"revision":4}` + "\n" + `3 watch-events {} [{"progress":4}]`, anomaly.EarlyEvent, 2},
		"slow":                            {script: events + `[[` + a + `]]` + fmt.Sprintf(silence, "9s")},
		"stalled":                         {events + `[[` + a + `]]` + fmt.Sprintf(silence, "11s"), anomaly.WatchStalled, 6},
		"the first event fixes the start": {watched + `3 watch {"prefix":""} {}` + "\n" + `3 watch-events {} [[` + a + `],[` + deleted + `]]`, anomaly.MissedEvent, 4},
		"so does progress":                {watched + `3 watch {"prefix":""} {}` + "\n" + `3 watch-events {} [{"progress":2},[` + deleted + `]]`, anomaly.MissedEvent, 4},
		"repeated last":                   {events + `[[` + a + `],[` + bc + `],[` + deleted + `],[` + a + `]]` + fmt.Sprintf(silence, "11s"), anomaly.DuplicateEvent, 3},
		"an event reveals a put": {`2 watch {"key":"a"} {"revision":1}
			1 put {"key":"a","value":1} ?
			2 watch-events {} [[["a",1,2]]]
			3 get {"key":"a"} {"revision":2}`, anomaly.WrongResult, 4},
		"coalesced without revisions": {`2 watch {"key":"a"} {}
			1 put {"key":"a","value":1} {}
			1 put {"key":"a","value":2} {}
			2 watch-events {} [[["a",2]]]`, anomaly.MissedEvent, 4},
	})
}

func TestWatchAnomaliesWithoutRevisions(t *testing.T) {
	const (
		watch, events = `9 watch {"prefix":""} {}` + "\n", "9 watch-events {} "
		a1, a2, b3    = `1 put {"key":"a","value":1} {}` + "\n", `1 put {"key":"a","value":2} {}` + "\n", `1 put {"key":"b","value":3} {}` + "\n"
		slowA1        = `2 put {"key":"a","value":1} {} 15ms` + "\n"
		del, delB     = `1 del {"key":"a"} {"count":1}` + "\n", `1 del {"key":"b"} {"count":1}` + "\n"
		silence       = "\n" + `9 get {"key":"a"} {}` + "\n9 watch-events {} []\nwait 11s\n9 watch-events {} []"
	)
	checkKVCases(t, checker.Watch, map[string]kvCase{
		"concurrent puts":           {script: watch + slowA1 + a2 + events + `[[["a",2]],[["a",1]]]`},
		"ordered by a read":         {watch + slowA1 + a2 + `3 get {"key":"a"} {"entries":[["a",2]]}` + "\n" + events + `[[["a",2]],[["a",1]]]`, anomaly.EventWentBack, 5},
		"ordered by another watch":  {watch + `8 watch {"key":"a"} {}` + "\n" + slowA1 + a2 + `8 watch-events {} [[["a",1],["a",2]]]` + "\n" + events + `[[["a",2]],[["a",1]]]`, anomaly.EventWentBack, 6},
		"ordered by a condition":    {watch + slowA1 + `1 kv-txn {"if":[{"key":"a","value":1}],"then":[{"op":"put","key":"b","value":3}]} {"succeeded":true,"steps":[{}]}` + "\n" + events + `[[["b",3]],[["a",1]]]`, anomaly.EventOutOfOrder, 4},
		"a read behind an event":    {watch + a1 + `2 put {"key":"a","value":2} {} 1s` + "\n" + events + `[[["a",1]],[["a",2]]]` + "\n" + `3 get {"key":"a"} {"entries":[["a",1]]}`, anomaly.StaleRead, 5},
		"keys reversed":             {watch + a1 + b3 + events + `[[["b",3]],[["a",1]]]`, anomaly.EventOutOfOrder, 4},
		"deletes reversed":          {a1 + b3 + watch + del + delB + events + `[[["b",null]],[["a",null]]]`, anomaly.EventOutOfOrder, 4},
		"a delete overtakes":        {watch + a1 + del + events + `[[["a",null]],[["a",1]]]`, anomaly.EventWentBack, 4},
		"a delete twice":            {watch + a1 + del + events + `[[["a",1]],[["a",null]],[["a",null]]]`, anomaly.DuplicateEvent, 3},
		"or another one":            {script: watch + a1 + del + `2 del {"key":"a"} {}` + "\n" + events + `[[["a",1]],[["a",null]],[["a",null]]]`},
		"another key's put skipped": {watch + a1 + b3 + events + `[[["b",3]]]`, anomaly.MissedEvent, 4},
		"a put between deletes":     {watch + a1 + del + a2 + del + events + `[[["a",1]],[["a",null]],[["a",null]]]`, anomaly.MissedEvent, 5},
		"a put that a read showed":  {watch + `2 put {"key":"a","value":1} ?` + "\n" + `3 get {"key":"a"} {"entries":[["a",1]]}` + "\n" + b3 + events + `[[["b",3]]]`, anomaly.MissedEvent, 5},
		"a put that nobody saw":     {script: watch + `2 put {"key":"a","value":1} ?` + "\n" + b3 + events + `[[["b",3]]]`},
		"a delete skipped":          {watch + a1 + del + a2 + events + `[[["a",1]],[["a",2]]]`, anomaly.MissedEvent, 4},
		"an uncounted one":          {a1 + watch + `1 del {"key":"a"} {}` + "\n" + b3 + events + `[[["b",3]]]`, anomaly.MissedEvent, 5},
		"one that a read showed":    {watch + a1 + `2 del {"key":"a"} ?` + "\n" + `3 get {"key":"a"} {}` + "\n" + a2 + events + `[[["a",1]],[["a",2]]]`, anomaly.MissedEvent, 6},
		"the last one":              {a1 + watch + del + events + "[]" + silence, anomaly.MissedEvent, 5},
		"split": {a1 + watch + `1 kv-txn {"then":[{"op":"put","key":"b","value":3},{"op":"del","key":"a"}]} {"succeeded":true,"steps":[{},{"count":1}]}` + "\n" + events + `[[["b",3]],[["a",null]]]`,
			anomaly.SplitTransaction, 3},
	})
}

// Events that are merely late may still come, until their watch has been silent for long enough.
func TestAllowedDisorderHidesNoLostEvent(t *testing.T) {
	for wait, want := range map[string]checker.Conformance{"1s": checker.AsClaimed, "11s": checker.NotAsClaimed} {
		run := kvScript(t, watched+`2 watch-events {} [[["b",2,3],["c",3,3]]]`+"\nwait "+wait+"\n2 watch-events {} []")
		run.Manifest.Claim.Allow = []string{string(anomaly.EventOutOfOrder)}
		if result := checker.Check(t.Context(), run, checker.Watch, checker.Options{}); result.AsClaimed != want {
			t.Errorf("after %s: %s %+v", wait, result.Judgement(), result.Violations)
		}
	}
}

func TestLeaseAnomalies(t *testing.T) {
	const granted, there, gone = `1 grant {"key":"l","value":1,"ttl_ms":1000} {"ttl_ms":2000}` + "\n", `2 get {"key":"l"} {"entries":[["l",1]]}` + "\n", `2 get {"key":"l"} {}` + "\n"
	const renewed = `1 renew {"key":"l"} {}` + "\n"
	checkKVCases(t, checker.Lease, map[string]kvCase{
		"valid":                         {script: granted + there + "wait 2s\n" + gone},
		"early":                         {granted + "wait 1.5s\n" + gone, anomaly.EarlyExpiry, 2},
		"early although renewed":        {granted + "wait 1s\n" + renewed + renewed + "wait 1.5s\n" + gone, anomaly.EarlyExpiry, 3},
		"renewal refused":               {granted + `1 renew {"key":"l"} no`, anomaly.EarlyExpiry, 2},
		"renewed too late":              {script: granted + "wait 2s\n" + renewed + gone},
		"renewal of unknown outcome":    {script: granted + "wait 1s\n" + `1 renew {"key":"l"} ?` + "\nwait 1.5s\n" + gone},
		"late grant":                    {script: `1 grant {"key":"l","value":1,"ttl_ms":1000} ?` + "\n" + gone + there},
		"slow expiry":                   {script: granted + "wait 20s\n" + there},
		"no expiry":                     {granted + "wait 25s\n" + there, anomaly.NoExpiry, 2},
		"back":                          {granted + "wait 3s\n" + gone + there, anomaly.Resurrected, 3},
		"renewed after it was gone":     {granted + "wait 3s\n" + gone + renewed + gone, anomaly.Resurrected, 3},
		"renewed after a refusal":       {granted + "wait 3s\n" + `1 renew {"key":"l"} no` + "\n" + renewed, anomaly.Resurrected, 3},
		"renewed long after its TTL":    {granted + "wait 1m\n" + renewed + there, anomaly.NoExpiry, 2},
		"a key that nobody has granted": {there, anomaly.PhantomRead, 1},
	})
}

// checkWithWitnesses checks a run, and fails the test unless each witness shows its violation when it is checked alone.
func checkWithWitnesses(t *testing.T, run *history.Run, model checker.Model) checker.Result {
	t.Helper()
	result := checker.Check(t.Context(), run, model, checker.Options{})
	witnesstest.Require(t, run, witnesstest.All(result.Violations, result.Guarantees), func(part *history.Run) []anomaly.Violation {
		again := checker.Check(t.Context(), part, model, checker.Options{})
		return witnesstest.All(again.Violations, again.Guarantees)
	})
	return result
}
