package mix

import (
	"cmp"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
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
		{weight: 12, value: load{duration: 8 * time.Second, rate: 50, clientsPerNode: 8}},
		{weight: 10, value: load{duration: 4 * time.Second, rate: 150}},
		{weight: 10, value: load{duration: 12 * time.Second, rate: 25}},
		{weight: 1, value: load{duration: longestDuration, rate: 20}},
		{weight: 5, value: load{duration: 8 * time.Second, rate: 20, clientsPerNode: 1}},
		{weight: 8, value: load{duration: 4 * time.Second, rate: 150, clientsPerNode: 12}},
		{weight: 2, value: load{duration: 3 * time.Second, rate: 400}},
	}
	realLoads = []option[load]{
		{weight: 4, value: load{duration: 10 * time.Second, rate: 150}},
		{weight: 4, value: load{duration: 10 * time.Second, rate: 50}},
		{weight: 1, value: load{duration: 10 * time.Second, rate: 500}},
		{weight: 1, value: load{duration: longestDuration, rate: 50}},
	}
	syncTimes = []option[time.Duration]{
		{weight: 3, value: 0}, // the world's default
		{weight: 2, value: time.Microsecond},
		{weight: 1, value: 200 * time.Microsecond},
		{weight: 3, value: 5 * ms},
		{weight: 2, value: 20 * ms},
	}
	clientTimeouts = []option[time.Duration]{
		{weight: 3, value: 0},              // what the trial derives
		{weight: 2, value: patientTimeout}, // which lets clients see the replies that a fault has held back
	}
	intervals = []option[time.Duration]{
		{weight: 1, value: 150 * ms},
		{weight: 2, value: 300 * ms},
		{weight: 3, value: 600 * ms},
		{weight: 2, value: 1200 * ms},
	}
	// Real nodes take seconds to start and to elect a leader.
	realIntervals = []option[time.Duration]{
		{weight: 1, value: 600 * ms},
		{weight: 2, value: 1200 * ms},
		{weight: 2, value: 2400 * ms},
	}
)

// These are what patterns ask of the load. Rates are in operations per second.
const (
	steadyRate     = 50   // some requests meet each fault
	busyRate       = 150  // nearly always, a request is in flight
	heavyRate      = 400  // files grow quickly, and updates of a key conflict
	saturatingRate = 1000 // queues fill up
	manyClients    = 12   // for each node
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
	const (
		mostOperations = 1000
		shortest       = 3 * time.Second
	)
	if l.rate < p.leastRate {
		l.rate = p.leastRate
		if l.clientsPerNode == 1 { // which could not keep up
			l.clientsPerNode = 0
		}
		if virtual {
			l.duration = min(l.duration, max(shortest, time.Duration(mostOperations/l.rate)*time.Second))
		}
	}
	if l.duration < p.leastDuration {
		sameOperations := math.Round(l.rate * l.duration.Seconds() / p.leastDuration.Seconds())
		l.duration = p.leastDuration
		l.rate = max(p.leastRate, sameOperations)
	}
	l.clientsPerNode = cmp.Or(p.clientsPerNode, l.clientsPerNode)
	return l
}

// clients returns the trial's number of clients, or 0 for the default.
func (l load) clients(workload string, nodes int) int {
	const (
		fewestClients = 2 // or no operations would overlap
		usualNodes    = 3 // A smaller cluster gets as many clients.
	)
	switch {
	case l.clientsPerNode == 1 && nodes > 0: // one for each node, or its answers would never be checked
		return max(fewestClients, nodes)
	case l.clientsPerNode > 1 && placeOf(workload).ManyClients:
		return l.clientsPerNode * max(nodes, usualNodes)
	}
	return 0
}

// stretched returns a duration at a tempo. One below a millisecond stands for "at once", and stays.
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
