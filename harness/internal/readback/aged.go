package readback

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// Aged describes the data that a cluster had before the trial.
type Aged struct {
	Dir        string // where the [Sample] was saved
	Workload   string // the name of the workload that wrote it, or "" if that is unknown
	LeaderOnly bool   // whether one node's answer is enough
	// Open returns a session of that workload.
	Open func(context.Context, cluster.Node) (*session.Session, error)
}

// An agedRead is a read of one key of the sample through one node.
type agedRead struct {
	node      cluster.Node
	key, want string
	got       string // "" if the last attempt failed
	err       error
}

// checkAgedData reads the sample through every node, records the outcome, and reports whether all was there.
func (c Check) checkAgedData(ctx context.Context) bool {
	event := history.Event{Type: history.AgedData}
	text, err := os.ReadFile(filepath.Join(c.Aged.Dir, sampleFile))
	var reads []*agedRead
	for _, node := range c.Load.Serving() {
		for line := range strings.Lines(string(text)) {
			key, want, _ := strings.Cut(strings.TrimSpace(line), " ")
			reads = append(reads, &agedRead{node: node, key: key, want: want})
		}
	}
	var wrong []*agedRead
	switch {
	case c.Recovery.Failed():
		event.Reason = "some nodes did not serve"
	case err != nil || len(reads) == 0 || c.Aged.Workload == "":
		event.Reason = "aging recorded no acknowledged writes"
	default:
		wrong = c.awaitAged(ctx, reads)
	}
	if len(wrong) > 0 {
		first := wrong[max(slices.IndexFunc(wrong, func(read *agedRead) bool { return read.got != "" }), 0)]
		event.Detail = fmt.Sprintf("%d of %d reads of its keys were wrong; for example, %s returned %s for %s%s instead of %s",
			len(wrong), len(reads), first.node, cmp.Or(first.got, fmt.Sprintf("an error (%v)", first.err)), aging.KeyPrefix, first.key, first.want)
	}
	if ctx.Err() == nil {
		c.Load.Recorder.Event(event)
	}
	return event.Reason+event.Detail == ""
}

// awaitAged repeats the reads until they are right or make no more progress, and returns the wrong ones.
func (c Check) awaitAged(ctx context.Context, reads []*agedRead) (wrong []*agedRead) {
	wrong = slices.Clone(reads)
	for progressed := c.Load.Recorder.Now(); ; {
		_ = concurrently.Each(c.Load.Serving(), func(node cluster.Node) error { return c.readAged(ctx, node, wrong) })
		right, before := map[string]bool{}, len(wrong)
		for _, read := range reads {
			right[read.key] = right[read.key] || read.got == read.want
		}
		wrong = slices.DeleteFunc(wrong, func(read *agedRead) bool { return read.got == read.want || c.Aged.LeaderOnly && right[read.key] })
		if len(wrong) < before {
			progressed = c.Load.Recorder.Now()
		}
		limit := c.Limits.CatchUp(slices.ContainsFunc(wrong, func(read *agedRead) bool { return right[read.key] }))
		if slices.ContainsFunc(wrong, func(read *agedRead) bool { return read.got == "" }) {
			limit = max(limit, c.Recovery.Timeout())
		}
		waited := c.Load.Recorder.Now() - progressed
		if len(wrong) == 0 || waited >= limit || !concurrently.Sleep(ctx, min(max(waited, final.MinPause), limit-waited)) {
			return wrong
		}
	}
}

// readAged makes those of the reads that go through the node, up to the first error.
func (c Check) readAged(ctx context.Context, node cluster.Node, reads []*agedRead) error {
	var client *session.Session
	for _, read := range reads {
		if read.node != node {
			continue
		}
		o := sampleOperation(c.Aged.Workload, aging.KeyPrefix+read.key, 0)
		o.Node = node
		ctx, cancel := context.WithTimeout(ctx, max(c.Limits.Client, final.Patience))
		var err error
		if client == nil {
			if client, err = guard.Call(ctx, c.Load.Guard, "the target's Open", func(ctx context.Context) (*session.Session, error) { return c.Aged.Open(ctx, node) }); err == nil {
				defer client.Close()
			}
		}
		if err == nil {
			o.Output, err = guard.Call(ctx, c.Load.Guard, "a client call", func(ctx context.Context) (history.Value, error) { return client.Invoke(ctx, o) })
		}
		cancel()
		if err != nil {
			read.got, read.err = "", err
			return err
		}
		read.got = sampleValue(o)
	}
	return nil
}
