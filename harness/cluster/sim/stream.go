package sim

import (
	"context"
	"hash/fnv"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// seedKey is the context key of the seed that Live was given.
type seedKey struct{}

// seedOf returns the seed of the trial, or a random one outside of Live.
func seedOf(ctx context.Context) uint64 {
	if seed, ok := ctx.Value(seedKey{}).(uint64); ok {
		return seed
	}
	return rand.Uint64()
}

// seed gives each link and each disk its own random numbers, so that a change to one part of a trial
// does not change the choices in the others. The nodes' own numbers come from package overlay.
func (s *simulation) seed(seed uint64) {
	s.seedOfStarts = streamKey(seed, "starts")
	for _, links := range []map[cluster.Link]*link{s.network.links, s.network.healthy} {
		for way, l := range links {
			l.random = rand.New(&instantSource{key: streamKey(seed, way.String()), inspection: s.inspection})
		}
	}
	for _, to := range s.hosts {
		disk := s.nodes[to].disk
		disk.syncs = rand.New(&instantSource{key: streamKey(seed, to+" syncs"), inspection: s.inspection})
		disk.losses = rand.New(s.inspection.Source(rand.NewPCG(seed, streamKey(seed, to+" losses"))))
	}
}

// unseeded draws from the global generator. It is safe for concurrent use.
var unseeded = rand.New(globalSource{})

type globalSource struct{}

func (globalSource) Uint64() uint64 { return rand.Uint64() }

// below returns a random duration in [0, limit).
func below(random *rand.Rand, limit time.Duration) time.Duration {
	return random.N(limit)
}

// streamKey derives the seed of a named part of the simulation.
func streamKey(seed uint64, name string) uint64 {
	hash := fnv.New64a()
	hash.Write([]byte(name))
	return splitMix(hash.Sum64() + splitMix(seed))
}

// An instantSource is a rand.Source whose numbers depend only on its key, the virtual time, and the
// number of draws at that time. An additional draw has no effect once time has advanced. It is safe
// for concurrent use.
type instantSource struct {
	key        uint64
	inspection *inspect.Session // may be nil

	mu    sync.Mutex
	at    moment
	draws uint64
}

func (s *instantSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if at := now(); at != s.at {
		s.at, s.draws = at, 0
	}
	s.draws++
	return splitMix(splitMix(s.key+s.inspection.Salt()+uint64(s.at)*golden) + s.draws*golden)
}

// golden is the increment of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
const golden = 0x9e3779b97f4a7c15

// splitMix is the output function of SplitMix64.
func splitMix(z uint64) uint64 {
	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb
	return z ^ (z >> 31)
}
