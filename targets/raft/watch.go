package raft

import (
	"context"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// batchEvents ends a batch of events, once its last transaction is complete.
const batchEvents = 4

// A watcher is a position in the keyspace's history. The position is a revision, so it survives a restore.
type watcher struct {
	query    kv.Query // Revision is the next one to deliver
	restores int      // of the store, when the watcher last looked
}

// serveWatch sends the changes that this node has applied, until the client leaves or needs a compacted revision.
// Each line is the output of a poll. Each line from the client asks for a progress notification.
func (s *store) serveWatch(ctx context.Context, conn *line.Conn, query kv.Query) {
	s.mu.RLock()
	w, created := watcher{query, s.restores}, kvop.Reply{Result: kv.Result{Revision: s.keys.Revision}}
	s.mu.RUnlock()
	if query.Revision == 0 || s.bug == futureIsNow && query.Revision > created.Revision {
		w.query.Revision = created.Revision + 1
	}
	ctx, cancel := context.WithCancel(ctx)
	requests := make(chan struct{}, 1)
	var reader sync.WaitGroup
	defer reader.Wait()
	defer conn.Close()
	reader.Go(func() {
		defer cancel()
		for _, err := conn.Receive(); err == nil; _, err = conn.Receive() {
			select {
			case requests <- struct{}{}:
			default: // one is pending
			}
		}
	})
	err := conn.Send("ok " + created.Value(kvop.Request{}).String())
	for wantsProgress := false; err == nil; {
		batch, changed := s.nextBatch(&w, wantsProgress)
		if changed == nil {
			err = conn.Send(kvop.Poll{Batches: s.bug.frame(batch)}.Value().String())
			if batch.Compacted != 0 {
				return
			}
			wantsProgress = wantsProgress && batch.Progress == 0
			continue
		}
		select {
		case <-changed:
		case <-requests:
			wantsProgress = true
		case <-ctx.Done():
			return
		}
	}
}

// nextBatch returns a batch, or else a channel that is closed when there may be one.
func (s *store) nextBatch(w *watcher, wantsProgress bool) (batch kv.Batch, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := &s.keys
	if w.restores != s.restores && s.bug == restoreSkipsEvents {
		w.query.Revision, w.restores = max(w.query.Revision, k.Revision+1), s.restores
	}
	if s.restores == 0 || s.bug != restoreDropsWatches {
		if w.query.Revision < k.Compacted {
			return kv.Batch{Compacted: k.Compacted}, nil
		}
		batch.Events = w.take(k)
		if len(batch.Events) > 0 {
			if s.bug == eagerProgress && w.query.Revision <= k.Revision {
				batch.Progress = k.Revision
			}
			return batch, nil
		}
		if wantsProgress && w.query.Revision == k.Revision+1 { // a watch that starts later has made no progress yet
			return kv.Batch{Progress: k.Revision}, nil
		}
	}
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return batch, s.changed
}

// wakeWatchers must be called with the lock held.
func (s *store) wakeWatchers() {
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// take returns the watcher's next events, and moves it past them.
func (w *watcher) take(k *keyspace) (events []kv.Entry) {
	next := max(w.query.Revision, k.Revision+1)
	for _, change := range k.Changes[k.firstChange(w.query.Revision):] {
		if n := len(events); n >= batchEvents && change.Revision != events[n-1].Revision {
			next = change.Revision
			if k.bug == overlappingBatches {
				next = events[n-1].Revision
			}
			break
		}
		if kvop.Matches(w.query, change.Key) || k.bug == broadcastDeletes && change.Deleted {
			events = append(events, change)
		}
	}
	w.query.Revision = next
	return events
}
