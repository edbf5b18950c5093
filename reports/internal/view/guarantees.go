package view

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// A clause is one part of a claim.
type clause struct{ verb, object string }

const claimsVerb = "claims"

func (c clause) String() string { return c.verb + " " + c.object }

// claimClauses are what a claim admits, or promises in place of linearizability alone: "expects
// stale reads", "claims monotonic reads". Empty if that is nothing.
func claimClauses(e Cleaned) []clause {
	var parts []clause
	if text := expected(e); text != "" {
		parts = append(parts, clause{"expects", text})
	}
	add := func(verb string, names []string) {
		if len(names) > 0 {
			parts = append(parts, clause{verb, strings.Join(names, ", ")})
		}
	}
	add(claimsVerb, e.Result.Judged(e.Run.Manifest.Claim.Guarantees))
	add("allows", e.Run.Manifest.Claim.Allow)
	add("forbids", e.Run.Manifest.Claim.Forbid)
	return parts
}

// promiseRows has a line for each promise. A result of an earlier release has only guarantees.
func promiseRows(e Cleaned) (rows [][]string) {
	if e.Result.Promises == nil {
		return guaranteeRows(e)
	}
	for _, p := range e.Result.Promises {
		status := string(p.Status)
		switch {
		case claims.IsKnown(p.Name):
			status = map[checker.PromiseStatus]string{checker.Broken: "occurred", checker.Held: "did not occur", checker.NotChecked: "not tried"}[p.Status]
		case p.Status == checker.Broken && p.Required:
			status = "BROKEN"
		case p.Status == checker.Broken:
			status = "broken, but not required"
		case p.Evidence > 0:
			status += " for " + plural.Count(p.Evidence, p.Unit)
		}
		rows = append(rows, []string{p.Name, withReason(status, p.Detail)})
	}
	return rows
}

// guaranteeRows has a line for each guarantee that is claimed, but none for those of other workloads.
func guaranteeRows(e Cleaned) (rows [][]string) {
	judged := e.Result.Judged(e.Run.Manifest.Claim.Guarantees)
	for _, g := range e.Result.Guarantees {
		if slices.Contains(judged, g.Guarantee) {
			rows = append(rows, []string{g.Guarantee, withReason(string(g.Verdict), g.Reason)})
		}
	}
	return rows
}
