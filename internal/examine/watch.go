package examine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// awaitEvent polls the visit's watch until it delivers the put that was sampled last, and adds the polls that were
// not empty to the look. If the event does not come, it adds a failed poll. It does nothing if the watch or the put failed.
func (v *visit) awaitEvent(ctx context.Context, poll history.Operation, look *Look) {
	var watch, put history.Operation
	for _, o := range look.Operations {
		switch o.Kind {
		case kv.Watch:
			watch = o
		case kv.Put:
			put = o
		}
	}
	if watch.Outcome != history.OK || put.Outcome != history.OK || watch.Process != v.process || v.session == nil {
		return
	}
	want, _ := kvop.ParseRequest(&put) // the session has checked it, and the polls' outputs too
	for deadline, delivered := time.Now().Add(kvop.CatchUpTime), false; ; {
		done := v.try(ctx, poll)
		got, _ := kvop.ParsePoll(done.Output)
		found, ended := false, got.Ended != ""
		for _, batch := range got.Batches {
			found = found || slices.ContainsFunc(batch.Events, func(e kv.Entry) bool { return e.Value == want.Value })
			delivered, ended = delivered || len(batch.Events) > 0 || batch.Compacted != 0, ended || batch.Compacted != 0
		}
		if done.Outcome != history.OK || len(got.Batches) > 0 {
			look.Operations = append(look.Operations, done)
		}
		if done.Outcome != history.OK || found || ended && delivered || v.silent {
			return
		}
		if ended || time.Now().After(deadline) || !concurrently.Rest(ctx, 50*time.Millisecond) {
			done.Invoke, done.Complete, done.Outcome, done.Output, v.silent = v.stamp(), v.stamp(), history.Fail, history.Value{}, true
			done.Error = fmt.Sprintf("the watch did not deliver %s within %v", want, kvop.CatchUpTime)
			if ended {
				done.Error = fmt.Sprintf("the watch ended before it delivered %s: %s", want, got.Ended)
			}
			look.Operations = append(look.Operations, done)
			return
		}
	}
}
