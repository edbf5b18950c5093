package service

import (
	"cmp"
	"math"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

const (
	// A node that was reliable has not recovered if it fails a share of its requests between these two, which depends on how
	// much was seen of it before the faults.
	leastUnrecovered = 0.2
	nearlyAll        = 0.85
	// awaitedShare is the part of that share from which the harness waits, so that chance does not end the wait.
	awaitedShare = 2.0 / 3
	// fewestForShare is the number of requests that a share needs.
	fewestForShare = 20
)

// clearlyMore returns a share of failures that is clearly higher than the one of a sample. It is the upper end of a wide
// Wilson score interval, with a margin.
func clearlyMore(failures, requests int) float64 {
	const z, margin = 2.5, 0.05
	n := float64(max(requests, 1))
	seen := float64(failures) / n
	upper := (seen + z*z/(2*n) + z*math.Sqrt(seen*(1-seen)/n+z*z/(4*n*n))) / (1 + z*z/n)
	return min(max(upper+margin, leastUnrecovered), nearlyAll)
}

// A Share counts the requests of one group at one node during a span.
type Share struct {
	Scope
	Span
	Requests, Failures int
	// Comebacks counts the answers that followed a failure.
	Comebacks int
	// Error is that of the last failure, which is the request with the number lastFailure.
	Error       string
	lastFailure int
	limit       float64 // of the failed share
}

// Failed returns the share of the requests that failed, from 0 to 1.
func (s Share) Failed() float64 { return float64(s.Failures) / float64(max(s.Requests, 1)) }

// Unrecovered reports whether clearly more requests failed than before the faults.
func (s Share) Unrecovered() bool { return s.Requests >= fewestForShare && s.Failed() >= s.limit }

// Alternated reports whether answers and failures did so until the end, unlike in an outage that began or ended.
func (s Share) Alternated() bool {
	return s.Comebacks >= minComebacks && s.Requests-s.lastFailure < steadyStreak
}

// SharesOf returns the share of each group at each node that served nearly all of its requests before the faults.
func SharesOf(run *history.Run, span Span) (all []Share) {
	ordered := *run
	ordered.History = run.History.Unpacked() // A packed history is in the order of its keys.
	ledger := LedgerOf(&ordered, run.PhaseBegins(history.Faults))
	shares := map[Scope]*Share{}
	for o := range ordered.History.Each() {
		if !span.Contains(o.Invoke) {
			continue
		}
		request, scopes := steadyScopesOf(o, run.Manifest)
		for _, scope := range xslices.Filter(scopes, ledger.roles.isReliable) {
			if shares[scope] == nil {
				shares[scope] = &Share{Scope: scope, Span: span, limit: nearlyAll}
				if run.Manifest.Defaults.Has(defaults.ComesBack) {
					shares[scope].limit = ledger.roles.failureLimit(scope)
				}
			}
			shares[scope].add(o, request)
		}
	}
	for _, share := range shares {
		all = append(all, *share)
	}
	slices.SortFunc(all, func(a, b Share) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
	})
	return all
}

// steadyScopesOf returns the scopes for whose steadiness an operation counts.
func steadyScopesOf(o *history.Operation, m history.Manifest) (opclass.Request, []Scope) {
	if run, driven := driverrun.Of(*o); driven {
		scopes := []Scope{{"", Runs, history.Kind(run.Key)}}
		if run.Everywhere {
			scopes = append(scopes, Scope{run.Server(), Runs, history.Kind(run.Key)})
		}
		return requestOfRun(run), scopes
	}
	request, sent := opclass.RequestOf(o, m.Kinds, m.Timeout)
	if !sent || !showsSteadiness(o, request) {
		return request, nil
	}
	return request, []Scope{{request.Node, groupOf(request.Class), ""}}
}

func (s *Share) add(o *history.Operation, request opclass.Request) {
	if showsOnlyPresence(request) {
		return
	}
	afterFailure := s.Failures > 0 && s.lastFailure == s.Requests
	s.Requests++
	if request.Outcome == opclass.NotServed {
		s.Failures++
		s.lastFailure = s.Requests
		s.Error = cmp.Or(o.Error, s.Error)
	} else if afterFailure {
		s.Comebacks++
	}
}
