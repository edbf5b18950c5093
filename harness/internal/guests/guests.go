// Package guests issues the operations that episodes ask for: deletes of keys at rest, reads that wait at a victim, and
// reads through a victim that has become the leader. They are recorded and checked like those of the workers.
package guests

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// These limit the operations of one cue.
const (
	mostDeletes = 3
	mostAsks    = 3 // keys at each victim
	// asksPerKey gives more chances that a read is served before the victim learns what it has missed.
	asksPerKey = 2
	mostReads  = 40
	// parallel is how many of those are open at once.
	parallel = 4
	// mostKeys limits the keys that are remembered. Older ones are forgotten.
	mostKeys = 1000
)

// Config says which operations are possible.
type Config struct {
	// Do issues an operation at a node, and Now returns the time of the history.
	Do  func(context.Context, cluster.Node, history.Operation) (history.Value, error)
	Now func() time.Duration
	// Registers means that any key can be read, and Deletes that any can be deleted.
	Registers, Deletes bool
	// Keys, if not nil, describes the keys of a workload without registers.
	Keys *capability.Keys
	// ReadAll, if not nil, returns reads of the data of a workload that has neither.
	ReadAll func(cluster.Node) []history.Operation
	// Spares reports whether a key must be left alone.
	Spares func(key string) bool
}

// Guests follow the cues of one trial. Their methods may be called concurrently.
type Guests struct {
	Config
	asking sync.WaitGroup

	mu    sync.Mutex
	keys  []*key                         // by their last updates, the oldest first
	away  time.Duration                  // when the last victims went away
	since map[cluster.Node]time.Duration // when each unread victim first went away
	// asked has the nodes that have clients, and answered is the last of them to have served one.
	asked      map[cluster.Node]bool
	answered   cluster.Node
	cancelPoll func() // nil before the first poll
}

// A key is what the workers have last done to one.
type key struct {
	name    string
	updated time.Duration
	exists  bool
}

// New returns the guests of a trial.
func New(c Config) *Guests {
	if c.Registers {
		c.Keys = &capability.Keys{Changes: changeOfRegister, Read: func(key string) history.Operation {
			return history.Operation{Kind: history.Read, Key: key}
		}}
	}
	return &Guests{Config: c, since: map[cluster.Node]time.Duration{}, asked: map[cluster.Node]bool{}}
}

func changeOfRegister(o *history.Operation) []capability.Change {
	if o.Kind == history.Read {
		return nil
	}
	return []capability.Change{{Key: o.Key, Removes: o.Kind == history.Delete}}
}

// Observe takes note of a completed operation, whoever has sent it.
func (g *Guests) Observe(o *history.Operation) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.asked[o.Node] = true
	if o.Outcome != history.OK {
		return
	}
	g.answered = o.Node
	if g.Keys == nil {
		return
	}
	for _, change := range g.Keys.Changes(o) {
		g.keys = slices.DeleteFunc(g.keys, func(k *key) bool { return k.name == change.Key })
		g.keys = append(g.keys, &key{name: change.Key, updated: o.Complete, exists: !change.Removes})
	}
	g.keys = g.keys[max(len(g.keys)-mostKeys, 0):]
}

// via returns the node to which the operations for a victim go. One that has no clients is behind those that have.
func (g *Guests) via(node cluster.Node) cluster.Node {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.asked[node] {
		return node
	}
	return cmp.Or(g.answered, node)
}

// Follow acts on a cue. It returns when the operations are over, except for those that should wait at a victim.
func (g *Guests) Follow(ctx context.Context, e history.Event) {
	if c := cue.Of(e); c != cue.Begin && c != cue.End { // A victim may serve again only after its episode.
		g.endPoll()
	}
	switch cue.Of(e) {
	case cue.Poll:
		g.startPoll(ctx, e.Nodes)
	case cue.Away:
		g.noteVictims(e.Nodes)
	case cue.Delete:
		for _, node := range e.Nodes {
			g.issue(ctx, node, onKeys(history.Delete, g.atRest()))
		}
	case cue.Ask:
		for _, node := range e.Nodes {
			for _, read := range slices.Repeat(g.reads(node, g.latest()), asksPerKey) {
				g.asking.Go(func() { _, _ = g.Do(ctx, g.via(node), read) }) // The outcome is in the history.
			}
		}
	case cue.Read:
		for _, node := range e.Nodes {
			g.issue(ctx, node, g.reads(node, g.missedBy(node)))
		}
	}
}

// Wait ends a poll, and returns when all operations are over.
func (g *Guests) Wait() {
	g.endPoll()
	g.asking.Wait()
}

// issue issues operations until one has no answer, which the others would hardly get either.
func (g *Guests) issue(ctx context.Context, node cluster.Node, operations []history.Operation) {
	group, failed := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, o := range operations {
		group.Go(func() (err error) {
			if failed.Err() == nil {
				_, err = g.Do(ctx, g.via(node), o)
			}
			return err
		})
	}
	_ = group.Wait() // The outcomes are in the history.
}

// reads returns the reads of some keys or, in a workload without keys, of its data.
func (g *Guests) reads(node cluster.Node, keys []string) []history.Operation {
	switch {
	case g.Keys != nil:
		return xslices.Map(keys, g.Keys.Read)
	case g.ReadAll != nil:
		return g.ReadAll(node)
	}
	return nil
}

func onKeys(kind history.Kind, keys []string) []history.Operation {
	return xslices.Map(keys, func(key string) history.Operation { return history.Operation{Kind: kind, Key: key} })
}

func (g *Guests) noteVictims(nodes []cluster.Node) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.away = g.Now()
	for _, node := range nodes {
		g.since[node] = cmp.Or(g.since[node], g.away)
	}
}

// atRest returns the keys to delete: some that the victims have stored, and that nobody has updated for longest. At most
// half of those are taken, so that others keep the evidence of lost writes.
func (g *Guests) atRest() []string {
	if !g.Deletes || !g.Registers {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	stored := xslices.Filter(g.usable(), func(k *key) bool { return k.exists && k.updated < g.away })
	return names(stored, min(mostDeletes, (len(stored)+1)/2))
}

// latest returns the keys that were updated last.
func (g *Guests) latest() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	keys := g.usable()
	slices.Reverse(keys)
	return names(keys, mostAsks)
}

// missedBy returns the keys to read through a former victim: first those that were deleted since it went away, and then
// the others, the latest first.
func (g *Guests) missedBy(node cluster.Node) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	since := g.since[node]
	delete(g.since, node)
	keys := g.usable()
	slices.Reverse(keys)
	isMissedDelete := func(k *key) bool { return !k.exists && k.updated >= since }
	deleted := xslices.Filter(keys, isMissedDelete)
	return names(slices.Concat(deleted, slices.DeleteFunc(keys, isMissedDelete)), mostReads)
}

// usable returns a new list of the keys that guests may use. The caller holds g.mu.
func (g *Guests) usable() []*key {
	return xslices.Filter(g.keys, func(k *key) bool { return !g.Spares(k.name) })
}

func names(keys []*key, limit int) []string {
	return xslices.Map(keys[:min(len(keys), limit)], func(k *key) string { return k.name })
}
