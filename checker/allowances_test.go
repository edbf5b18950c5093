package checker_test

import (
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestStaleReadsMustFitTheirQuery(t *testing.T) {
	const puts = `0 put {"key":"a","value":1} {}` + "\n" + `0 put {"key":"b","value":2} {}` + "\n"
	for read, want := range map[string]checker.Conformance{
		`get {"key":"b"} {"entries":[]}`:                                checker.AsClaimed,
		`get {"key":"b"} {"entries":[["a",1]]}`:                         checker.NotAsClaimed,
		`get {"key":"b"} {"entries":[["a",1],["b",2]]}`:                 checker.NotAsClaimed,
		`get {"key":"b"} {"entries":[["b",2],["b",2]]}`:                 checker.NotAsClaimed,
		`get {"key":"b"} {"entries":[["b",2]],"count":2}`:               checker.NotAsClaimed,
		`range {"prefix":"b"} {"entries":[["a",1]]}`:                    checker.NotAsClaimed,
		`range {"prefix":"","limit":1} {"entries":[["a",1],["b",2]]}`:   checker.NotAsClaimed,
		`range {"prefix":"","limit":1} {"entries":[["a",1]],"count":2}`: checker.AsClaimed,
	} {
		for _, allowed := range [][]string{{"stale read"}, {"stale read", "inconsistent snapshot"}} {
			run := kvScript(t, puts+"1 "+read)
			run.Manifest.Claim.Allow = allowed
			if r := checker.Check(t.Context(), run, checker.KV, checker.Options{}); r.AsClaimed != want {
				t.Errorf("%s, allowing %q: %s (%s), want %s", read, allowed, r.AsClaimed, r.Why(), want)
			}
		}
	}
}

func TestTransactionsMustNotLoseDeletes(t *testing.T) {
	const script = `0 txn [["w","x",1]] [["w","x",1]]
		0 txn [["w","x",null]] [["w","x",null]]
		1 txn [["r","x",null]] [["r","x",%s]]`
	for _, c := range []struct {
		final string
		allow []string
		want  checker.Conformance
	}{
		{"null", nil, checker.AsClaimed},
		{"1", nil, checker.NotAsClaimed},
		{"1", []string{"lost commit"}, checker.AsClaimed},
		{"1", []string{"value resurrected"}, checker.AsClaimed},
	} {
		for _, level := range []string{history.ReadCommitted, history.SnapshotIsolation, history.Serializable} {
			run := kvScript(t, fmt.Sprintf(script, c.final))
			run.Events = []history.Event{{Time: run.History.Operations[2].Invoke, Type: history.PhaseBegins, Phase: history.Final}}
			run.Manifest.Claim = history.Claim{Guarantees: []string{level}, Allow: c.allow}
			if r := checker.Check(t.Context(), run, checker.Transactions, checker.Options{}); r.AsClaimed != c.want {
				t.Errorf("%s, %+v: %s (%s)", level, c, r.AsClaimed, r.Why())
			}
		}
	}
}
