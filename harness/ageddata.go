package harness

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

const (
	// sampleEvery is the number of a worker's operations for each one that writes a key of the sample.
	sampleEvery = 16
	// lastWrites is the number of writes at the end of each step that all go to the sample.
	lastWrites = 3 * aging.Stride
	// maxSampled limits the keys that a trial reads through each node.
	maxSampled = 128
	// sampleFile is saved with the aged disks. Each line has a key and its value.
	sampleFile = "sample.txt"
)

// An agedSample is the keys of an aging trial whose values are known. The workload's own keys would show
// little, because it overwrites them all the time: the end of the log restores them without any snapshot.
type agedSample struct {
	takesAll atomic.Bool // see lastWrites

	mu     sync.Mutex
	values map[string]int64 // 0 once a write had an unknown outcome
}

// newAgedSample makes the generators write the sample. Each key has one writer, and some are overwritten much later.
func newAgedSample(workload Workload, generators []load.Generator) *agedSample {
	s := &agedSample{values: map[string]int64{}}
	for worker, next := range generators {
		var turns int64
		generators[worker] = func(round *load.Round, now time.Duration, previous *history.Operation) (load.Step, bool) {
			step, ok := next(round, now, previous)
			turns++
			if turns%sampleEvery != 1 && !s.takesAll.Load() {
				return step, ok
			}
			n := turns/sampleEvery + 1
			key, value := fmt.Sprintf("s%d.%d", n, worker), n*MaxConcurrency+int64(worker)
			if turns%sampleEvery != 1 {
				key = fmt.Sprintf("t%d.%d", turns, worker)
			} else if n%3 == 0 {
				key = fmt.Sprintf("s%d.%d", n/3, worker)
			}
			round.AfterOperation(func(o *history.Operation) { s.note(key, value, o) })
			return load.Step{Operation: sampleOperation(workload, key, value), Wait: step.Wait}, ok
		}
	}
	return s
}

func (s *agedSample) note(key string, value int64, o *history.Operation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch old, written := s.values[key]; {
	case o == nil || o.Outcome == history.Fail:
	case o.Outcome == history.Info || written && old == 0:
		s.values[key] = 0
	default:
		s.values[key] = value
	}
}

// save writes an evenly spread part of the sample to dir. The load must have stopped.
func (s *agedSample) save(dir string) error {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(s.values)), func(key string) bool { return s.values[key] == 0 })
	var text []byte
	for i := range min(len(keys), maxSampled) {
		key := keys[i*len(keys)/min(len(keys), maxSampled)]
		text = fmt.Appendf(text, "%s %d\n", key, s.values[key])
	}
	return os.WriteFile(filepath.Join(dir, sampleFile), text, 0o600)
}

// sampleOperation returns the workload's write of a key, or its read if value is 0.
func sampleOperation(workload Workload, key string, value int64) history.Operation {
	switch isKV := workload.Name() == checker.KV.String(); {
	case isKV && value == 0:
		return kvop.Request{Step: kv.Step{Kind: kv.Get, Query: kv.Query{Key: "v"}}}.Operation(key + ".")
	case isKV:
		return kvop.Request{Step: kv.Step{Kind: kv.Put, Query: kv.Query{Key: "v"}, Value: value}}.Operation(key + ".")
	case value == 0:
		return history.Operation{Kind: history.Read, Key: key}
	}
	return history.Operation{Kind: history.Write, Key: key, Input: history.Ints(value)}
}

// An agedRead is a read of one key of the sample through one node.
type agedRead struct {
	node      cluster.Node
	key, want string
	got       string // "" if the last attempt failed
	err       error
}

// checkAgedData reads the sample through every node, records the outcome, and reports whether all was there.
// If nothing is, that counts only against a durable system.
func (r *run) checkAgedData(ctx context.Context, durable bool) bool {
	event := history.Event{Type: history.AgedData}
	text, err := os.ReadFile(filepath.Join(r.files, oldDisks, sampleFile))
	var reads []*agedRead
	for _, node := range r.load.Serving() {
		for line := range strings.Lines(string(text)) {
			key, want, _ := strings.Cut(strings.TrimSpace(line), " ")
			reads = append(reads, &agedRead{node: node, key: key, want: want})
		}
	}
	trial := *r.Trial
	trial.Workload, _ = caller.ArgsOf(r.Trial).AgedBy.(Workload)
	var wrong []*agedRead
	switch {
	case r.availability.unserved.Load():
		event.Reason = "some nodes did not serve"
	case err != nil || len(reads) == 0 || trial.Workload == nil:
		event.Reason = "aging recorded no acknowledged writes"
	default:
		wrong = r.awaitAged(ctx, &clients{trial: &trial, cluster: r.members, guard: r.guard}, reads)
	}
	if len(wrong) > 0 && len(wrong) == len(reads) && !durable {
		event.Reason = inMemory
	} else if len(wrong) > 0 {
		first := wrong[max(slices.IndexFunc(wrong, func(read *agedRead) bool { return read.got != "" }), 0)]
		event.Detail = fmt.Sprintf("%d of %d reads of its keys were wrong; for example, %s returned %s for %s%s instead of %s",
			len(wrong), len(reads), first.node, cmp.Or(first.got, fmt.Sprintf("an error (%v)", first.err)), aging.KeyPrefix, first.key, first.want)
	}
	if ctx.Err() == nil {
		r.recorder.Event(event)
	}
	return event.Reason+event.Detail == ""
}

// awaitAged repeats the reads until they are right or make no more progress, and returns the wrong ones.
func (r *run) awaitAged(ctx context.Context, c *clients, reads []*agedRead) (wrong []*agedRead) {
	wrong = slices.Clone(reads)
	for progressed := r.recorder.Now(); ; {
		_ = concurrently.Each(r.load.Serving(), func(node cluster.Node) error { return c.readAged(ctx, node, wrong) })
		right, before := map[string]bool{}, len(wrong)
		for _, read := range reads {
			right[read.key] = right[read.key] || read.got == read.want
		}
		wrong = slices.DeleteFunc(wrong, func(read *agedRead) bool { return read.got == read.want || r.Target.LeaderOnly && right[read.key] })
		if len(wrong) < before {
			progressed = r.recorder.Now()
		}
		limit := r.settleLimit(slices.ContainsFunc(wrong, func(read *agedRead) bool { return right[read.key] }))
		if slices.ContainsFunc(wrong, func(read *agedRead) bool { return read.got == "" }) {
			limit = max(limit, r.recoveryTimeout())
		}
		waited := r.recorder.Now() - progressed
		if len(wrong) == 0 || waited >= limit || !concurrently.Sleep(ctx, min(max(waited, minSettlePause), limit-waited)) {
			return wrong
		}
	}
}

// readAged makes those of the reads that go through the node, up to the first error.
func (c *clients) readAged(ctx context.Context, node cluster.Node, reads []*agedRead) error {
	var session *load.Session
	for _, read := range reads {
		if read.node != node {
			continue
		}
		o := sampleOperation(c.trial.Workload, aging.KeyPrefix+read.key, 0)
		o.Node = node
		ctx, cancel := context.WithTimeout(ctx, max(c.trial.Timeout, finalPatience))
		var err error
		if session == nil {
			if session, err = guard.Call(ctx, c.guard, "the target's Open", func(ctx context.Context) (*load.Session, error) { return c.session(ctx, node, false) }); err == nil {
				defer session.Close()
			}
		}
		if err == nil {
			o.Output, err = guard.Call(ctx, c.guard, "a client call", func(ctx context.Context) (history.Value, error) { return session.Invoke(ctx, o) })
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

// sampleValue returns what a read of the sample has returned.
func sampleValue(o history.Operation) string {
	if o.Kind == history.Read && o.Output.Len() > 0 {
		return strconv.FormatInt(o.Output.At(0), 10)
	}
	if reply, _ := kvop.ParseReply(&kvop.Request{}, o.Output); len(reply.Entries) > 0 {
		return strconv.FormatInt(reply.Entries[0].Value, 10)
	}
	return "nothing"
}
