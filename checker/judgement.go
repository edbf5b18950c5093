package checker

import (
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Judgement is what the result is worth, in the fewest words: "INVALID, not as
// claimed". What is no pass never begins with "valid".
func (r Result) Judgement() string {
	decided := r.AsClaimed == AsClaimed || r.AsClaimed == NotAsClaimed
	switch {
	case r.Verdict == "":
		return "not judged"
	case r.Verdict == Unknown && r.Vacuous != "":
		return "unknown and VACUOUS"
	case r.Verdict == Unknown:
		return "unknown"
	case r.Verdict == Valid && r.Vacuous != "":
		return "VACUOUS, no pass"
	case r.Verdict == Valid && decided:
		return "valid, " + string(r.AsClaimed)
	case r.Verdict == Valid:
		return "undecided"
	}
	words := "INVALID, " + string(r.AsClaimed)
	if !decided {
		words = "INVALID, undecided"
	}
	if r.Vacuous != "" {
		words += " but VACUOUS"
	}
	return words
}

// Judged are those of the claimed guarantees that the result says something of: the others are
// of other workloads. If it says nothing of any, they are all.
func (r Result) Judged(claimed []string) []string {
	judged := slices.DeleteFunc(slices.Clone(claimed), func(name string) bool {
		return slices.ContainsFunc(r.Guarantees, func(g guarantees.Result) bool { return g.Guarantee == name && g.Verdict == guarantees.NotJudged })
	})
	if len(judged) == 0 {
		return claimed
	}
	return judged
}

// Why explains why required promises were not checked, which is what makes a result Undecided. For
// other results, it also says what the check left open. It is empty if there is nothing to explain.
func (r Result) Why() string {
	promises := r.PromisesFor(history.Claim{})
	var general, undecided []string
	if promises.Conformance() != Undecided {
		general = []string{r.Reason}
	}
	unexercised := map[string][]string{} // guarantees, by the reason
	for _, p := range promises.required(NotChecked) {
		_, notGuarantee := guarantee.Parse(p.Name)
		switch {
		case p.Name == claims.TestedEnough:
			general = slices.Insert(general, 0, p.Detail)
		case p.Named && p.Unexercised:
			unexercised[p.Detail] = append(unexercised[p.Detail], p.Name)
		case notGuarantee != nil:
			general = append(general, p.Detail)
		default:
			undecided = append(undecided, p.Name+" is undecided: "+p.Detail)
		}
	}
	all := slices.Concat(general, []string{r.Torn}, undecided)
	for _, reason := range slices.Sorted(maps.Keys(unexercised)) {
		all = append(all, "cannot check "+strings.Join(unexercised[reason], ", ")+": "+reason)
	}
	return joinReasons(all)
}

// joinReasons leaves out the reasons that are empty or part of an earlier one.
func joinReasons(all []string) string {
	var reasons []string
	for _, reason := range all {
		if reason = strings.TrimSuffix(reason, "."); reason != "" && !strings.Contains(strings.Join(reasons, "; "), reason) {
			reasons = append(reasons, reason)
		}
	}
	return strings.Join(reasons, "; ")
}

// Foremost are the Violations in the order to tell them: those of broken guarantees, then
// those that the claim does not admit, so that what it admits hides none of them. Of these
// and the rest, the first of each anomaly come before the others.
func (r Result) Foremost(claim history.Claim) []anomaly.Violation {
	var broken, known []anomaly.Violation
	for _, g := range r.Guarantees {
		if g.Violation != nil && g.Violation.Known != "" {
			known = append(known, *g.Violation)
		} else if g.Violation != nil {
			broken = append(broken, *g.Violation)
		}
	}
	allows := policy.Of(claim).AllowsViolation
	var ranks [4][]anomaly.Violation
	seen := map[anomaly.Name]bool{}
	for _, v := range r.Violations {
		rank := 0
		if allows(v) {
			rank += 2
		}
		if seen[v.Anomaly] {
			rank++
		}
		seen[v.Anomaly] = true
		ranks[rank] = append(ranks[rank], v)
	}
	return slices.Concat(broken, ranks[0], ranks[1], known, ranks[2], ranks[3])
}
