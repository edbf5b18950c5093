package checker_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestKVUnderWeakClaims(t *testing.T) {
	const (
		together = `0 kv-txn {"then":[{"op":"put","key":"a1","value":1},{"op":"put","key":"a2","value":2}]} {"succeeded":true,"steps":[{},{}]}` + "\n"
		apart    = `0 put {"key":"a1","value":1} {}` + "\n" + `0 put {"key":"a2","value":2} {}` + "\n"
		second   = `1 range {"prefix":"a"} {"entries":[["a2",2]]}` + "\n"
		neither  = `1 range {"prefix":"a"} {"entries":[]}` + "\n"
		final    = "wait 1s\n"
		deleted  = `0 put {"key":"a","value":1} {}` + "\n" + `0 del {"key":"a"} {}` + "\n" + final + `1 get {"key":"a"} {"entries":[["a",1]]}`
		first    = `1 get {"key":"a"} {"revision":1,"entries":[["a",1,1]]}` + "\n"
		behind   = `0 put {"key":"a","value":1} {"revision":1}` + "\n" + `0 del {"key":"a"} {"revision":2,"count":1}` + "\n" + first
	)
	claim := func(allow string, forbid ...string) history.Claim {
		return history.Claim{Expect: []string{allow}, Forbid: forbid}
	}
	for name, c := range map[string]struct {
		script string
		claim  history.Claim
		want   checker.Conformance
		stale  int
	}{
		"half a transaction":     {together + second, claim("stale read"), checker.NotAsClaimed, 1},
		"half, behind a loss":    {together + final + second, claim("lost commit"), checker.NotAsClaimed, 0},
		"an old snapshot":        {together + neither, claim("stale read", "inconsistent snapshot"), checker.AsClaimed, 2},
		"keys arrive apart":      {apart + second, claim("stale read"), checker.AsClaimed, 1},
		"apart, and forbidden":   {apart + second, claim("stale read", "inconsistent snapshot"), checker.NotAsClaimed, 1},
		"apart, or lost":         {apart + final + second, claim("lost commit", "inconsistent snapshot"), checker.Undecided, 0},
		"undeleted":              {deleted, claim("lost commit"), checker.AsClaimed, 0},
		"undeleted, forbidden":   {deleted, claim("lost commit", "value resurrected"), checker.NotAsClaimed, 0},
		"an old revision":        {behind, claim("stale read"), checker.AsClaimed, 1},
		"a lost revision":        {behind + final + first, claim("lost commit"), checker.AsClaimed, 0},
		"a lost revision's keys": {behind + final + first, claim("lost commit", "value resurrected"), checker.NotAsClaimed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			run := kvScript(t, c.script)
			run.Manifest.Claim = c.claim
			if operations := run.History.Operations; operations[len(operations)-1].Invoke > time.Second {
				run.Events = []history.Event{{Type: history.PhaseBegins, Phase: history.Final, Time: time.Second}}
			}
			result := checkWithWitnesses(t, run, checker.KV)
			if result.AsClaimed != c.want || result.StaleReads.Certain != c.stale {
				t.Errorf("%s with %s stale reads: %s %+v", result.AsClaimed, result.StaleReads, result.Why(), result.Violations)
			}
		})
	}
}
