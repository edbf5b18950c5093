package fromfile

import "time"

// maxReadyPause is the longest time for which a readyPacer repeats a failure.
const maxReadyPause = time.Second

// A readyPacer spaces out a readiness check that starts programs in the simulation. Those take almost no virtual time, so
// they would otherwise start far more often than in real time. Only one goroutine of a simulation runs at a time.
type readyPacer struct {
	failure     error // of the last check
	since, next time.Time
}

// check calls try, or returns its last failure if that is recent. The pause grows with the time since the first failure.
func (p *readyPacer) check(try func() error) error {
	if p.failure == nil {
		p.since = time.Now()
	} else if time.Now().Before(p.next) {
		return p.failure
	}
	p.failure = try()
	p.next = time.Now().Add(min(time.Since(p.since)/2, maxReadyPause))
	return p.failure
}
