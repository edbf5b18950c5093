package workloads

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// A watcher generates the operations of a worker that watches.
type watcher struct {
	random *rand.Rand
	known  *kvKnowledge
	left   *leftWatches
	noted  *history.Operation // the last one that note has seen

	query kv.Query // with the next revision that the watch needs; 0 if unknown
	open  bool
	// The rest describes the open stream.
	opened        time.Time
	start         int64
	view          map[string]kv.Entry // the last event of each key
	events        int
	unrevisioned  bool          // an event had no revision
	until, pause  time.Duration // when to leave it, and how long to wait between polls
	limit         int           // of the batches that a poll reads; 0 for all that have arrived
	progressShare int           // the percentage of polls that ask for progress
}

// between returns a log-uniformly distributed duration.
func between(random *rand.Rand, low, high time.Duration) time.Duration {
	return time.Duration(float64(low) * math.Pow(float64(high)/float64(low), random.Float64()))
}

// note updates the watcher with its last operation.
func (w *watcher) note(o *history.Operation) {
	if o == nil || o == w.noted {
		return
	}
	w.noted = o
	switch {
	case o.Outcome == history.Info: // its client has been closed
		w.open = false
	case o.Kind == kv.Watch:
		reply, _ := kvop.ParseReply(&kvop.Request{}, o.Output) // the session has checked it
		w.open = o.Outcome == history.OK
		if w.query.Revision == 0 && reply.Revision != 0 {
			w.query.Revision = reply.Revision + 1
		}
		if !w.open && (o.Answered() || kvop.IsUnsupported(o)) {
			w.query.Revision = 0
		}
		w.opened, w.start, w.view, w.unrevisioned = time.Now(), w.query.Revision, map[string]kv.Entry{}, false
	case o.Kind == kv.Events && o.Outcome == history.OK:
		poll, _ := kvop.ParsePoll(o.Output)
		for _, batch := range poll.Batches {
			for _, event := range batch.Events {
				w.view[event.Key], w.unrevisioned = event, w.unrevisioned || event.Revision == 0
				w.events++
			}
			w.query.Revision = resumeAt(w.query.Revision, batch)
			if batch.Compacted != 0 {
				w.query.Revision, w.open = batch.Compacted, false
			}
		}
		w.open = w.open && poll.Ended == ""
	case o.Kind == kv.Events && !kvop.IsUnsupported(o):
		w.open = false
	}
}

// Next implements harness.Generator. A watcher keeps its own pace, whatever the trial's rate.
func (w *watcher) Next(turn *harness.Turn) (history.Operation, bool) {
	w.note(turn.Previous)
	if w.open && turn.Now < w.until && !w.isSpent() {
		turn.At = turn.Now + time.Duration(w.random.Float64()*2*float64(w.pause))
		request := kvop.Request{Step: kv.Step{Kind: kv.Events, Query: kv.Query{Limit: w.limit}}, Progress: w.random.IntN(100) < w.progressShare}
		request.Progress = request.Progress && w.known.supports(request)
		return request.Operation(watchNamespace), true
	}
	if w.open && w.random.IntN(2) == 0 {
		w.query.Revision = 0 // nobody resumes it, which makes room for a new one
	}
	var resumes bool
	w.query, resumes = w.left.exchange(w.query)
	if !resumes || !w.known.supports(w.request()) {
		w.drawQuery()
	}
	turn.At = turn.Now + between(w.random, 5*time.Millisecond, 50*time.Millisecond)
	// Short watches test many starting points, and long ones are there when a node recovers.
	// At first there is no past to start from, so no watch outlasts the run so far by much.
	w.until = turn.At + between(w.random, 100*time.Millisecond, time.Second+30*turn.Now)
	w.pause, w.progressShare = between(w.random, 5*time.Millisecond, 50*time.Millisecond), []int{0, 10, 60}[w.random.IntN(3)]
	w.limit = 0
	switch w.random.IntN(6) {
	case 0: // the server's buffers fill up and drain
		w.pause = between(w.random, 200*time.Millisecond, 3*time.Second)
	case 1: // they stay full
		w.pause, w.limit = between(w.random, 20*time.Millisecond, 300*time.Millisecond), []int{1, 1, 2, 8}[w.random.IntN(4)]
	}
	return w.request().Operation(watchNamespace), true
}

// isSpent reports whether the watched keys are no longer in use, and their last changes have arrived.
func (w *watcher) isSpent() bool {
	if !w.known.isRetired(w.query) {
		return false
	}
	last := map[string]kv.Entry{}
	for _, key := range w.known.keys(w.query) {
		last[key] = w.known.entry(key)
	}
	return !w.isBehind(last)
}

func (w *watcher) request() kvop.Request {
	return kvop.Request{Step: kv.Step{Kind: kv.Watch, Query: w.query}}
}

// mostQueryDraws bounds drawQuery for a client that refuses every watch.
const mostQueryDraws = 50

func (w *watcher) drawQuery() {
	for range mostQueryDraws {
		prefix := w.known.prefix(w.random.IntN(len(firstPrefixes)))
		w.query = []kv.Query{{Prefix: true}, {Prefix: true}, {Key: prefix, Prefix: true}, {Key: fmt.Sprint(prefix, w.random.IntN(keysInPrefix))}}[w.random.IntN(4)]
		switch latest := w.known.latest(); w.random.IntN(5) {
		case 0, 1:
			w.query.Revision = w.known.past(w.random)
		case 2:
			if latest != 0 {
				w.query.Revision = latest + int64(between(w.random, 1, 2000))
			}
		}
		if w.known.supports(w.request()) {
			return
		}
	}
}

// catchUp generates the final operations of a watcher. It reads the watched keys, and polls until the events agree
// with those reads. If the stream stays silent for too long, it resumes it once, because a fault may have cut
// the connection without closing it.
type catchUp struct {
	*watcher
	reads       harness.Generator // nil unless it is reading
	read        map[string]kv.Entry
	readAfter   int // the number of events before the reads
	silentSince time.Duration
	opens       int
	deadline    time.Duration
}

const (
	mostFinalWatches = 5
	mostFinalKeys    = 24 // the latest ones
	// catchUpLimit leaves the other final reads time within the harness's budget of one minute.
	catchUpLimit = 4 * kvop.CatchUpTime
)

// Next implements harness.Generator.
func (c *catchUp) Next(turn *harness.Turn) (history.Operation, bool) {
	previous, before := turn.Previous, c.events
	c.note(previous)
	if c.deadline == 0 {
		c.deadline = turn.Now + catchUpLimit
	}
	if c.reads != nil && previous.Outcome == history.OK {
		request, _ := kvop.ParseRequest(previous)
		reply, _ := kvop.ParseReply(&request, previous.Output)
		c.read[request.Key] = kv.Entry{Key: request.Key, Deleted: true}
		if len(reply.Entries) > 0 {
			c.read[request.Key] = reply.Entries[0]
		}
	}
	const margin = time.Second
	switch {
	case turn.Now > c.deadline || c.opens > mostFinalWatches:
		return history.Operation{}, false
	case !c.open:
		c.opens, c.reads, c.read = c.opens+1, nil, nil
		if !c.known.supports(c.request()) {
			c.query.Revision = 0
		}
		return c.request().Operation(watchNamespace), true
	case c.reads == nil && (c.read == nil || c.events == before && c.events > c.readAfter): // the events have paused
		keys := c.known.keys(c.query)
		c.reads, c.read, c.readAfter = readKeys(watchNamespace, keys[max(len(keys)-mostFinalKeys, 0):]), map[string]kv.Entry{}, c.events
	}
	if c.reads != nil {
		if read, more := c.reads.Next(turn); more {
			return read, true
		}
		c.reads, c.silentSince = nil, turn.Now
	}
	if c.events == c.readAfter && !c.isBehind(c.read) {
		return history.Operation{}, false
	}
	if c.events == c.readAfter && turn.Now-c.silentSince > kvop.CatchUpTime+margin {
		c.open = false
		return c.Next(turn)
	}
	turn.At = turn.Now + 10*time.Millisecond // for a client that answers at once
	return kvRequest(kv.Events, "", 0).Operation(watchNamespace), true
}

// isBehind reports whether the stream still owes an event, as far as the reads and the acknowledged updates show.
func (w *watcher) isBehind(read map[string]kv.Entry) bool {
	for key, now := range read {
		last, seen := w.view[key]
		changed, put := w.known.lastChange(key)
		switch {
		case seen && (last.Deleted != now.Deleted || last.Value != now.Value),
			!seen && !now.Deleted && (w.start != 0 && now.Revision >= w.start || w.start == 0 && put.After(w.opened)),
			!w.unrevisioned && w.query.Revision != 0 && changed >= w.query.Revision:
			return true
		}
	}
	return false
}
