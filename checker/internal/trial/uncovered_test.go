package trial

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

func TestEachKeyOfANamespaceMustBeReadBack(t *testing.T) {
	run := &history.Run{Events: []history.Event{{Type: history.Heal, Time: 10}}}
	run.Manifest.Kinds = kvop.Kinds
	add := func(kind history.Kind, key string, at time.Duration) {
		request := kvop.Request{Step: kv.Step{Kind: kind, Query: kv.Query{Key: key}}}
		o := request.Operation("namespace")
		o.Invoke, o.Complete, o.Outcome = at, at, history.OK
		o.Output = kvop.Reply{}.Value(request)
		run.History.Operations = append(run.History.Operations, o)
	}
	add(kv.Put, "a", 1)
	add(kv.Put, "b", 2)
	add(kv.Get, "b", 3)
	add(kv.Get, "a", 11)
	if gap, count := uncovered(run); count != 1 || !strings.Contains(gap, "1 on b") {
		t.Errorf("%d updates are not covered: %s", count, gap)
	}
	add(kv.Get, "b", 12)
	if gap, count := uncovered(run); count != 0 {
		t.Error(gap)
	}
}
