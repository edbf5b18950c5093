package probing

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// MaxTimeouts bounds the whole wait for slow nodes, as a multiple of Wait.Timeout.
	MaxTimeouts = 10

	firstPause = 20 * time.Millisecond
	maxPause   = time.Second
)

// A Position is how far a node has got.
type Position struct {
	Group string
	// Index is the last entry that the node has, and Required the last one that, as far as this
	// node knows, all others must get.
	Index, Required uint64
	// Hash is compared only in a group in which no node reports an index.
	Hash string
	// HasIndex is set by a probe that marks its fields. A node for which it does not has no index.
	HasIndex bool
}

// A Wait waits for the members of an idle cluster to catch up.
type Wait struct {
	Members []string
	Running func(node string) bool
	Read    func(ctx context.Context, node string) (Position, error)
	Now     func() time.Duration
	// MaxLag is the number of entries that a node may stay behind.
	MaxLag uint64
	// Timeout is how long a node may make no progress. Limit bounds the whole wait.
	Timeout, Limit time.Duration
}

// A replica is what is known of one member during the wait.
type replica struct {
	node string
	Position
	running    bool
	err        error // of the last reading
	caughtUp   bool
	highest    uint64
	progressed time.Duration
}

// Run returns once each running member has caught up or timed out. A group's goal is fixed
// when its nodes first answer, so that background writes cannot keep a node behind forever.
func (w Wait) Run(ctx context.Context) history.CatchUp {
	began := w.Now()
	replicas := xslices.Map(w.Members, func(node string) *replica { return &replica{node: node, progressed: began} })
	goals := map[string]uint64{}
	for pause := firstPause; ; pause = min(pause*3/2, maxPause) {
		concurrently.Do(replicas, func(r *replica) { w.update(ctx, r) })
		outcome, waiting := w.assess(replicas, goals)
		if !waiting || outcome.Time+pause-began > w.Limit {
			return outcome
		}
		if !concurrently.Sleep(ctx, pause) {
			return outcome
		}
	}
}

func (w Wait) update(ctx context.Context, r *replica) {
	r.running = w.Running(r.node)
	if !r.running {
		return
	}
	var now Position
	now, r.err = w.Read(ctx, r.node)
	if r.err != nil {
		return
	}
	if now.Index > r.highest || now.Index == 0 && now.Hash != r.Hash {
		r.progressed = w.Now()
	}
	r.Position = now
	r.highest = max(r.highest, now.Index)
}

// assess returns the outcome if the wait ended now, and whether any node deserves more time.
func (w Wait) assess(replicas []*replica, goals map[string]uint64) (outcome history.CatchUp, waiting bool) {
	outcome.Time = w.Now()
	references := mostAdvanced(replicas)
	for group, reference := range references {
		// The goal falls if the node that set it was a deposed primary and has rolled back.
		if goal, set := goals[group]; !set || goal == 0 || reference.Required < goal {
			goals[group] = reference.Required
		}
	}
	for _, r := range replicas {
		if !r.running {
			outcome.Down = append(outcome.Down, r.node)
			continue
		}
		lag := history.Lag{Node: r.node, Stalled: outcome.Time - r.progressed}
		lag.TimedOut = lag.Stalled >= w.Timeout
		goal := goals[r.Group]
		reference := references[r.Group]
		lacksIndex := !r.HasIndex && r.Index == 0
		switch {
		case r.err != nil:
			lag.Error = r.err.Error()
		case goal > 0 && reference.HasIndex && lacksIndex: // such as an arbiter
			r.caughtUp = true
		case goal > 0:
			r.caughtUp = r.Index >= goal || goal-r.Index <= w.MaxLag
			lag.Index = r.Index
			lag.Goal = goal
			lag.Ahead = reference.node
		default:
			r.caughtUp = r.Hash == reference.Hash || r.Hash == ""
			lag.Ahead = reference.node
		}
		if !r.caughtUp {
			outcome.Behind = append(outcome.Behind, lag)
			waiting = waiting || !lag.TimedOut
		}
	}
	return outcome, waiting
}

// mostAdvanced returns, for each group, the answering replica with the highest required index.
// Among equals it prefers the most common hash.
func mostAdvanced(replicas []*replica) map[string]*replica {
	answering := xslices.Filter(replicas, func(r *replica) bool { return r.running && r.err == nil })
	count := map[Position]int{}
	for _, r := range answering {
		if r.Hash != "" {
			count[r.Position]++
		}
	}
	beats := func(r, other *replica) bool {
		if r.Required != other.Required {
			return r.Required > other.Required
		}
		return count[r.Position] > count[other.Position]
	}
	best := map[string]*replica{}
	for _, r := range answering {
		if b := best[r.Group]; b == nil || beats(r, b) {
			best[r.Group] = r
		}
	}
	return best
}
