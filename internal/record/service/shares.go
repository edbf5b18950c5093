package service

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// The shares of failed requests from which a node that was reliable has not recovered, and from which it deserves a
// warning. They leave a margin for chance below nine in ten and one in two.
const (
	unrecoveredShare = 0.85
	degradedShare    = 1.0 / 3
	// fewestForShare is the number of requests that a share needs.
	fewestForShare = 20
)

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
}

// Failed returns the share of the requests that failed, from 0 to 1.
func (s Share) Failed() float64 { return float64(s.Failures) / float64(max(s.Requests, 1)) }

// Unrecovered reports whether nearly all requests failed, although some were served.
func (s Share) Unrecovered() bool { return s.persists() && s.Failed() >= unrecoveredShare }

// Degraded reports whether many requests failed, although others were served.
func (s Share) Degraded() bool { return s.persists() && s.Failed() >= degradedShare }

// persists reports whether answers and failures alternated until the end, unlike in an outage that began or ended.
func (s Share) persists() bool {
	return s.Requests >= fewestForShare && s.Comebacks >= minComebacks && s.Requests-s.lastFailure < steadyStreak
}

// SharesOf returns the share of each group at each node that served nearly all of its requests before the faults.
func SharesOf(run *history.Run, span Span) (all []Share) {
	ordered := *run
	ordered.History = run.History.Unpacked() // A packed history is in the order of its keys.
	ledger := LedgerOf(&ordered, run.PhaseBegins(history.Faults))
	shares := map[Scope]*Share{}
	for o := range ordered.History.Each() {
		request, sent := serving.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		scope := Scope{request.Node, groupOf(request.Class), ""}
		if !sent || !span.Contains(o.Invoke) || !ledger.roles.reliable[scope] || !showsSteadiness(o, request) {
			continue
		}
		if shares[scope] == nil {
			shares[scope] = &Share{Scope: scope, Span: span}
		}
		shares[scope].add(o, request)
	}
	for _, share := range shares {
		all = append(all, *share)
	}
	slices.SortFunc(all, func(a, b Share) int { return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Group, b.Group)) })
	return all
}

func (s *Share) add(o *history.Operation, request serving.Request) {
	if showsOnlyPresence(request) {
		return
	}
	afterFailure := s.Failures > 0 && s.lastFailure == s.Requests
	s.Requests++
	if request.Outcome == serving.NotServed {
		s.Failures++
		s.lastFailure = s.Requests
		s.Error = cmp.Or(o.Error, s.Error)
	} else if afterFailure {
		s.Comebacks++
	}
}
