package service

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

func onKey(key string, o history.Operation) history.Operation {
	o.Key = key
	return o
}

// tryKeys has both nodes serve the key "good", and then asks each for the key "bad". It returns when that was last done.
func tryKeys(rounds int, kind history.Kind, atN1, atN2 ending) (k *Keys, now time.Duration) {
	k = NewKeys()
	for range rounds {
		for i, end := range []ending{atN1, atN2} {
			now += 10 * ms
			good := onKey("good", operation(now, bothNodes[i], history.Write, ok))
			bad := onKey("bad", operation(now+ms, bothNodes[i], kind, end))
			for _, o := range []history.Operation{good, bad} {
				q, _ := opclass.RequestOf(&o, nil, testTimeout)
				k.Observe(&o, q, DefaultInterval)
			}
		}
	}
	return k, now + 2*ms
}

func TestAKeyFailsIfNoNodeServesIt(t *testing.T) {
	asksForAnotherKey := func(o *history.Operation) { *o = onKey("", operation(o.Invoke, o.Node, history.Read, ok)) }
	for name, c := range map[string]struct {
		rounds int
		kind   history.Kind
		atN2   ending
		want   bool
	}{
		"fails at both":          {minFailures, history.Write, fails, true},
		"too few failures":       {1, history.Write, fails, false},
		"served by its owner":    {minFailures, history.Write, ok, false},
		"not tried at one":       {minFailures, history.Write, asksForAnotherKey, false},
		"a swap may always fail": {minFailures, history.CompareAndSet, fails, false},
	} {
		k, now := tryKeys(c.rounds, c.kind, fails, c.atN2)
		if got := k.Failing(now, DefaultInterval); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestAKeyThatIsNotTriedIsForgotten(t *testing.T) {
	k, now := tryKeys(minFailures, history.Write, fails, fails)
	if k.Failing(now+3*DefaultInterval, DefaultInterval) {
		t.Error("the key still fails")
	}
}

func TestAKeyIsInDoubtIfItHasFailedSinceTheHealing(t *testing.T) {
	k, now := tryKeys(1, history.Write, fails, fails)
	if !k.InDoubt(0, now, now, DefaultInterval) {
		t.Error("a failure after the healing raises no doubt")
	}
	if k.InDoubt(now, now, now, DefaultInterval) {
		t.Error("a failure before the healing raises a doubt")
	}
}

func TestAFailingKeyIsDueAtNodesThatServeOthers(t *testing.T) {
	k, now := tryKeys(minFailures, history.Write, fails, fails)
	for node, want := range map[string]bool{"n1": true, "n3": false} {
		key, due := k.Due(node, opclass.Updates, now, DefaultInterval, func(string) bool { return true })
		if key != "bad" || due != want {
			t.Errorf("%s: got %q and %t, want %t", node, key, due, want)
		}
	}
}

func TestTheOutageOfAKeyDelaysRecovery(t *testing.T) {
	outage := Span{2 * time.Second, 4 * time.Second}
	record := Of(newRun(6*time.Second, func(at time.Duration) []history.Operation {
		return []history.Operation{
			onKey("good", operation(at, "n1", history.Write, ok)),
			onKey("bad", operation(at+5*ms, "n1", history.Write, failsDuring(outage, at))),
		}
	}))
	longest := record.Outages(record.Nodes(), record.Load())[0]
	if longest.String() != "no node served updates of bad" || !near(longest.Length(), outage.Length()) {
		t.Errorf("got %q for %v", longest, longest.Length())
	}
	if got := record.Recovered(Span{0, time.Second}, Span{3 * time.Second, history.Never}, nil); !near(got, outage.To) {
		t.Errorf("recovered at %v, want %v", got, outage.To)
	}
}

func TestOnlyAnOperationOnOneKeyHasAKey(t *testing.T) {
	for kind, want := range map[history.Kind]string{history.Write: "k", kv.Range: "", kv.Watch: ""} {
		if got := keyOf(&history.Operation{Kind: kind, Key: "k"}); got != want {
			t.Errorf("%s: got %q, want %q", kind, got, want)
		}
	}
}
