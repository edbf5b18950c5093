package view

import (
	"slices"
	"strings"
)

// promised is what a claim admits, or promises in place of linearizability alone: "expects
// stale reads", "claims monotonic reads". Empty if that is nothing.
func promised(e Cleaned) []string {
	var parts []string
	if text := expected(e); text != "" {
		parts = append(parts, "expects "+text)
	}
	add := func(verb string, names []string) {
		if len(names) > 0 {
			parts = append(parts, verb+" "+strings.Join(names, ", "))
		}
	}
	add("claims", e.Result.Judged(e.Run.Manifest.Claim.Guarantees))
	add("allows", e.Run.Manifest.Claim.Allow)
	add("forbids", e.Run.Manifest.Claim.Forbid)
	return parts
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
