package sim

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// A packet takes this long over a healthy link, drawn anew for each.
	leastHop, mostHop = 50 * time.Microsecond, 250 * time.Microsecond
	// resendAfter is when TCP sends for the second time what was lost. It waits twice as long
	// each time.
	resendAfter = 200 * time.Millisecond
	// maxLosses bounds how often one packet is lost.
	maxLosses = 8
)

// A moment is virtual time, as time.Time.UnixNano tells it.
type moment = int64

const never moment = math.MaxInt64

func now() moment { return time.Now().UnixNano() }

// A link is one direction between two hosts.
type link struct {
	random  *rand.Rand // nil means unseeded
	instant bool       // packets take no time

	exchange      *exchange     // nil unless the link is between two nodes
	sender        int           // the index of the sending node in exchange
	clientPackets *atomic.Int64 // nil unless one end is a client

	mu        sync.Mutex
	condition cluster.Condition
	byPort    map[addr]cluster.Condition // replaces it for the connections to these addresses
	free      moment                     // when what was sent at a bounded rate has left
	senders   []*conn                    // whose bytes cross it
	usage     worlds.Usage
	unpowered bool // the receiving machine is off
}

// A route is a link as the connections to one address see it.
type route struct {
	*link
	server addr // empty for datagrams
}

// state returns the route's condition. The caller holds mu.
func (l route) state() cluster.Condition {
	if own, ok := l.byPort[l.server]; ok {
		return own
	}
	return l.condition
}

func (l *link) add(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.senders = append(l.senders, c)
}

func (l *link) remove(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.Index(l.senders, c); i >= 0 {
		l.senders = slices.Delete(l.senders, i, i+1)
	}
}

// refuses returns whether nothing connects over the link.
func (l route) refuses() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state().Cut == cluster.Reset
}

// passes reports whether packets arrive.
func (l route) passes() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state().Cut != cluster.Silent && !l.unpowered
}

// meanTransit and maxTransit are the usual and the longest time that a packet spends between the machines.
func (l route) meanTransit() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return (leastHop+mostHop)/2 + l.state().Delay
}

func (l route) maxTransit() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return mostHop + l.state().Delay + l.state().Jitter
}

// ends returns the ends of connections that send over the link.
func (l *link) ends() []*conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.senders)
}

// set changes the condition, also for what is under way.
func (l *link) set(condition cluster.Condition) {
	l.change(func() { l.condition, l.free = condition, 0 })
}

// setPort changes the condition of the connections to the addresses.
func (l *link) setPort(servers []addr, condition cluster.Condition) {
	l.change(func() {
		if l.byPort == nil {
			l.byPort = map[addr]cluster.Condition{}
		}
		for _, server := range servers {
			l.byPort[server] = condition
			if condition == (cluster.Condition{}) {
				delete(l.byPort, server)
			}
		}
		l.free = 0
	})
}

// change calls apply while it holds mu, and makes the result affect the connections.
func (l *link) change(apply func()) {
	for _, c := range l.ends() {
		c.mu.Lock()
		c.settle()
		c.mu.Unlock()
	}
	l.mu.Lock()
	apply()
	l.mu.Unlock()
	for _, c := range l.ends() {
		if c.out.refuses() {
			c.out.count(0)
			c.reset()
		} else {
			c.resend()
		}
	}
}

// cross returns when a packet arrives that is sent now. It may flip a bit of it.
func (l route) cross(packet []byte) moment {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.exchange.cut() || l.unpowered {
		return never
	} else if l.instant {
		return now()
	}
	state := l.state()
	c, now, random := &state, now(), cmp.Or(l.random, unseeded)
	takes := leastHop + below(random, mostHop-leastHop)
	if *c == (cluster.Condition{}) {
		return now + int64(takes)
	}
	if c.Cut == cluster.Silent {
		return never
	}
	takes += delay(c, random) + l.queue(len(packet))
	if c.Repair && len(packet) > 0 && random.Float64() < c.Corrupt {
		packet[random.IntN(len(packet))] ^= 1 << random.IntN(8)
	}
	return now + int64(takes)
}

// queue returns how long a packet of that size waits for the link's rate limit. The caller holds mu.
func (l route) queue(size int) time.Duration {
	if l.state().BytesPerSecond <= 0 {
		return 0
	}
	l.free = max(l.free, now()) + int64(float64(size)/float64(l.state().BytesPerSecond)*float64(time.Second))
	return time.Duration(l.free - now())
}

// latency chooses a packet's share of the condition's Delay and Jitter.
func latency(c *cluster.Condition, random *rand.Rand) time.Duration {
	switch {
	case c.Normal:
		return max(0, c.Delay+time.Duration(random.NormFloat64()*float64(c.Jitter)))
	case c.Jitter > 0:
		return max(0, c.Delay-c.Jitter+below(random, 2*c.Jitter))
	}
	return c.Delay
}

// delay draws how much longer than usual a packet takes.
func delay(c *cluster.Condition, random *rand.Rand) time.Duration {
	takes := latency(c, random)
	lost := c.Loss
	if !c.Repair { // the receiver drops what is corrupt
		lost += (1 - lost) * c.Corrupt
	}
	for again := 0; again < maxLosses && random.Float64() < lost; again++ {
		takes += resendAfter << again
	}
	if random.Float64() < c.Reorder {
		takes += mostHop // for what should have come first
	}
	return takes // and what comes twice is dropped
}

// linksOf returns all links between nodes, and those of clients if they are wanted.
func linksOf(nodes []cluster.Node, clients bool) map[cluster.Link]*link {
	links := map[cluster.Link]*link{}
	if clients {
		nodes = append(slices.Clone(nodes), cluster.Clients)
	}
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				links[cluster.Link{From: from, To: to}] = &link{}
			}
		}
	}
	return links
}

// change calls its function for all of the links, or for none if one of them or the condition is invalid.
func (n *network) change(links []cluster.Link, condition cluster.Condition, change func(cluster.Link, *link)) error {
	if err := condition.Validate(); err != nil {
		return fmt.Errorf("cannot change links: %w", err)
	}
	for _, way := range links {
		if n.links[way] == nil {
			return fmt.Errorf("cannot change link %s: no such link", way)
		}
	}
	for _, way := range links {
		change(way, n.links[way])
	}
	return nil
}

// set changes all of the links, or none.
func (n *network) set(links []cluster.Link, condition cluster.Condition) error {
	return n.change(links, condition, func(_ cluster.Link, l *link) { l.set(condition) })
}
