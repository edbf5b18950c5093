package mix

import (
	"cmp"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
)

// A load is the length of the faults phase, the request rate and, unless it is 0, the number of clients at each node.
// With many clients, a server has several requests to serve whenever it changes its state. With few, it is often idle
// when a fault comes, so no later write repairs the damage. Operations cost more time than faults do.
type load struct {
	duration       time.Duration
	rate           float64
	clientsPerNode int
}

var (
	loads = []option[load]{
		{load{8 * time.Second, 50, 8}, 12}, {load{4 * time.Second, 150, 0}, 10}, {load{12 * time.Second, 25, 0}, 10}, {load{longestDuration, 20, 0}, 1},
		{load{8 * time.Second, 20, 1}, 5}, {load{4 * time.Second, 150, 12}, 8}, {load{3 * time.Second, 400, 0}, 2},
	}
	realLoads = []option[load]{
		{load{10 * time.Second, 150, 0}, 4}, {load{10 * time.Second, 50, 0}, 4}, {load{10 * time.Second, 500, 0}, 1}, {load{longestDuration, 50, 0}, 1},
	}
	syncTimes = []option[time.Duration]{{0, 3}, {time.Microsecond, 2}, {200 * time.Microsecond, 1}, {5 * ms, 3}, {20 * ms, 2}}
	// A longer timeout lets clients see the replies that a fault has held back.
	clientTimeouts = []option[time.Duration]{{0, 3}, {patientTimeout, 2}}
	intervals      = []option[time.Duration]{{150 * ms, 1}, {300 * ms, 2}, {600 * ms, 3}, {1200 * ms, 2}}
	// Real nodes take seconds to start and to elect a leader.
	realIntervals = []option[time.Duration]{{600 * ms, 1}, {1200 * ms, 2}, {2400 * ms, 2}}
)

const (
	warmup           = 500 * ms
	recovery         = 500 * ms
	longestDuration  = 30 * time.Second
	manyElections    = 12 * time.Second // a chain of several elections is far likelier in one such trial than in three short ones
	longestStretched = time.Minute
	longestSync      = 40 * ms   // or a store that syncs each write alone could not work off its backlog
	patientTimeout   = 1500 * ms // for a failover and a retry
	usualTimeout     = 250 * ms  // what a trial derives for a fast system
)

// prefer adapts the load to a pattern. If it raises the rate, it shortens a simulated trial, and the reverse.
func (l load) prefer(p preference, virtual bool) load {
	const mostOperations, shortest = 1000, 3 * time.Second
	l.clientsPerNode = cmp.Or(p.clientsPerNode, l.clientsPerNode)
	if l.rate < p.leastRate {
		l.rate, l.clientsPerNode = p.leastRate, cmp.Or(p.clientsPerNode, l.clientsPerNode/2*2) // one client could not keep up
		if virtual {
			l.duration = min(l.duration, max(shortest, time.Duration(mostOperations/l.rate)*time.Second))
		}
	}
	if l.duration < p.leastDuration {
		l.duration, l.rate = p.leastDuration, max(p.leastRate, math.Round(l.rate*l.duration.Seconds()/p.leastDuration.Seconds()))
	}
	return l
}

// clients returns the trial's number of clients, or 0 for the default.
func (l load) clients(workload string, nodes int) int {
	switch {
	case l.clientsPerNode == 1 && nodes > 0: // one for each node, or its answers would never be checked
		return max(2, nodes)
	case l.clientsPerNode > 1 && placeOf(workload).ManyClients:
		return l.clientsPerNode * max(nodes, 3)
	}
	return 0
}

func stretched(d time.Duration, tempo float64) time.Duration {
	if d < ms {
		return d
	}
	return rounded(time.Duration(float64(d) * tempo))
}

// stretch slows down a trial. It keeps what is fixed, and otherwise about the number of operations.
func (p *plan) stretch(tempo float64, fixed spec.Trial) {
	const leastRate = 20
	if tempo == 1 {
		return
	}
	for i := range p.faults {
		f := &p.faults[i]
		for _, d := range []*time.Duration{&f.Delay, &f.Length, &f.Every, &f.After, &f.Quiet, &f.Failover} {
			if *d != faulttext.Always {
				*d = stretched(*d, tempo)
			}
		}
	}
	p.Interval = stretched(p.Interval, tempo)
	p.Duration = cmp.Or(fixed.Duration, min(stretched(p.Duration, tempo), longestStretched))
	p.Timeout = cmp.Or(fixed.Timeout, stretched(cmp.Or(p.Timeout, usualTimeout), max(tempo, 1)))
	p.Rate = cmp.Or(fixed.Rate, max(math.Round(p.Rate/tempo), leastRate))
}
