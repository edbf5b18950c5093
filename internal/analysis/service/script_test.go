package service

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	ms          = time.Millisecond
	testTimeout = time.Second
)

// An ending completes an operation that has been invoked.
type ending func(*history.Operation)

func ok(o *history.Operation) { o.Outcome = history.OK }

func fails(o *history.Operation) {
	o.Outcome = history.Info
	o.Error = "500"
}

func refuses(o *history.Operation) {
	o.Outcome = history.Fail
	o.Error = "read-only"
}

func hangs(o *history.Operation) {
	fails(o)
	o.Complete = o.Invoke + testTimeout
}

func operation(at time.Duration, node string, kind history.Kind, end ending) history.Operation {
	o := history.Operation{Node: node, Kind: kind, Invoke: at, Complete: at + ms/10}
	end(&o)
	return o
}

// A script fills a ledger, with one request in each millisecond.
type script struct {
	*Ledger
	now time.Duration
}

func newScript() *script { return &script{Ledger: NewLedger(false)} }

func (s *script) send(times int, node string, kind history.Kind, end ending) {
	for range times {
		s.now += ms
		s.Observe(new(operation(s.now, node, kind, end)), nil, testTimeout)
	}
}

// serve has each node serve enough reads and writes to count as reliable.
func (s *script) serve(nodes ...string) {
	for _, node := range nodes {
		s.send(fewestReliable, node, history.Read, ok)
		s.send(fewestReliable, node, history.Write, ok)
	}
}

// heal ends the warm-up, and returns a time before all later requests.
func (s *script) heal() time.Duration {
	s.EndWarmUp(nil)
	return s.now + 1
}

// newRun returns a run with faults from the first second on, and calls requests for every 50 ms of it.
func newRun(length time.Duration, requests func(at time.Duration) []history.Operation) *history.Run {
	run := &history.Run{Events: []history.Event{{Type: history.PhaseBegins, Phase: history.Faults, Time: time.Second}}}
	run.Manifest.Timeout = testTimeout
	for at := 50 * ms; at < length; at += 50 * ms {
		run.History.Operations = append(run.History.Operations, requests(at)...)
	}
	return run
}

// failsDuring returns the ending of a request at some time to a node that fails during the span.
func failsDuring(outage Span, at time.Duration) ending {
	if outage.Contains(at) {
		return fails
	}
	return ok
}

// readAndWrite returns two requests that end alike.
func readAndWrite(at time.Duration, node string, end ending) []history.Operation {
	return []history.Operation{operation(at, node, history.Read, end), operation(at, node, history.Write, end)}
}

// near reports whether a measured time is within two requests of the true one.
func near(got, want time.Duration) bool { return got == want || (got-want).Abs() <= 100*ms }
