package workloads

import (
	"context"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A RegisterCreator is a RegisterClient that can also write a key only if it is missing, as Redis does with SET NX
// and S3 with If-None-Match. Every trial then has clients at several nodes race to create the same keys. The client
// may leave CompareAndSet out.
//
// The method is not called if the client only inherits it from an embedded value while it declares both Read and
// Write itself.
type RegisterCreator interface {
	RegisterClient
	// CreateRegisterIfAbsent sets the key's value if it has none. If it has one, the answer is false with a nil
	// error or with a *Mismatch. False is evidence that the key existed at some moment of the call, so return an
	// error if the system refused for any other reason.
	CreateRegisterIfAbsent(ctx context.Context, key string, value int64) (created bool, err error)
}

const (
	// maxRacers is how many workers take part in one race.
	maxRacers        = 5
	maxRacersPerNode = 3
	// turnsBetweenRaces leaves a worker time for other operations if the rate is low.
	turnsBetweenRaces = 3
)

// A race is a key that several workers create at the same time.
type race struct {
	key        string
	generation int // in which it was announced, or whose start it is
	at         time.Duration
	racers     []harness.Worker
}

// admits reports whether the worker may join. The last places are kept for a second node. Each node in turn stays
// out, if two others remain, because one that always wins at once would hide a race between the others.
func (r *race) admits(worker harness.Worker, nodes []cluster.Node) bool {
	if r.key == "" || len(r.racers) == maxRacers {
		return false
	}
	if n := len(nodes); n > 2 && worker.Node == nodes[(r.generation+n-1)%n] {
		return false
	}
	sameNode := 0
	for _, other := range r.racers {
		if other.Index == worker.Index {
			return false
		}
		if other.Node == worker.Node {
			sameNode++
		}
	}
	return sameNode < maxRacersPerNode
}

// createRaces are what the workers of one trial share. Each generation has at most one race for a new key, one for a
// deleted key, and one create of a key that exists.
type createRaces struct {
	nodes []cluster.Node // those that have workers

	mu             sync.Mutex
	fresh, deleted race
	nextExisting   int // the first generation without a create of an existing key
}

// takeExisting reports whether the generation still lacks its create of an existing key.
func (c *createRaces) takeExisting(generation int) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	due := generation >= c.nextExisting
	if due {
		c.nextExisting = generation + 1
	}
	return due
}

// announce replaces a race by a newer one.
func (c *createRaces) announce(current *race, next race) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if current.key == "" || next.generation > current.generation {
		*current = next
	}
}

// join enters the worker in a race that begins by the given time, if there is one.
func (c *createRaces) join(worker harness.Worker, by time.Duration) (race, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range []*race{&c.fresh, &c.deleted} {
		if r.at <= by && r.admits(worker, c.nodes) {
			r.racers = append(r.racers, worker)
			return *r, true
		}
	}
	return race{}, false
}

func create(key string, value int64) history.Operation {
	return history.Operation{Kind: history.CreateIfAbsent, Key: key, Input: history.Ints(value)}
}

// racing adds the races to a worker's operations. Workers plan each operation before they wait for its time, so all
// whose wait spans the start of a race can wake up together.
func (r Register) racing(worker harness.Worker, byCount bool, races *createRaces, fresh func() int64, others harness.Generator) harness.Generator {
	rested, announced := turnsBetweenRaces, -1
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		due := max(turn.At, turn.Now)
		now := r.generation(byCount, turn.Now, turn.Count)
		// A generation that depends on the count has no start that is known in advance.
		next := race{generation: now, at: turn.Now}
		if !byCount {
			next.generation = min(r.generation(byCount, due, turn.Count), now+1)
			next.at = time.Duration(next.generation) * r.KeyLife
		}
		if next.generation > announced { // which spares most turns the name and the lock
			announced, next.key = next.generation, registerKey(next.generation, next.generation%r.Keys)
			races.announce(&races.fresh, next)
		}
		if r.deletedActiveKey(turn.Previous, now) {
			races.announce(&races.deleted, race{key: turn.Previous.Key, generation: now, at: due})
		}

		rested++
		if rested > turnsBetweenRaces {
			if joined, ok := races.join(worker, due); ok {
				rested, turn.At = 0, joined.at
				return create(joined.key, fresh()), true
			}
		}
		return others.Next(turn)
	})
}

// deletedActiveKey reports whether the operation, which may be nil, has deleted a key of the generation. A retired key
// must stay deleted, because a new value would hide an old one that returns.
func (r Register) deletedActiveKey(o *history.Operation, generation int) bool {
	if o == nil || o.Kind != history.Delete || o.Outcome != history.OK {
		return false
	}
	for i := range r.Keys {
		if o.Key == registerKey(generation, i) {
			return true
		}
	}
	return false
}
