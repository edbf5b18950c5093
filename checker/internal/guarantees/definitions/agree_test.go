package definitions

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/witnesstest"
)

// forSeeds calls compare with each seed, until a few have shown a disagreement. The definitions are slow, so it
// draws a quarter of the usual histories.
func forSeeds(t *testing.T, compare func(seed uint64) (disagreement string)) {
	t.Helper()
	t.Parallel()
	for seed, failures := uint64(0), 0; seed < uint64(script.Histories(t)/4) && failures < 3; seed++ {
		if disagreement := compare(seed); disagreement != "" {
			t.Errorf("seed %d: %s", seed, disagreement)
			failures++
		}
	}
}

func (s sample) model() checker.Model {
	if s.versioned {
		return checker.VersionedRegister
	}
	return checker.Register
}

func describe(s sample, claim history.Claim, result checker.Result) string {
	text := fmt.Sprintf("\n%+v: %s %s\n%s", claim, result.AsClaimed, result.Why(), s)
	for _, v := range result.Foremost(claim) {
		text += fmt.Sprintf("  %s: %s\n", v.Anomaly, v.Sentence)
	}
	return text
}

func verdictOf(holds bool) guarantees.Verdict {
	if holds {
		return guarantees.Holds
	}
	return guarantees.Broken
}

// drawForGuarantees generates a history of registers. Versions are always reported truthfully,
// because the definitions do not say what a version that belongs to no write means.
func drawForGuarantees(seed uint64) sample {
	versioned, defects := seed%4 == 3, registerDefects
	if versioned {
		defects = []anomaly.Name{anomaly.StaleRead, anomaly.Resurrected, anomaly.LostCommit, diverges}
	}
	s := drawRegisters(anyDefects(seed, defects...), 7, versioned)
	if seed%5 == 0 {
		return s.joined()
	}
	return s
}

// hasPhantom reports whether the history has a phantom read that a claim of guarantees does not admit.
func (s sample) hasPhantom(realTime bool) bool {
	return !s.linearizable() && !s.everyKey(func(s sample) bool {
		return !s.some(func(o operation) bool { return realTime && s.isPhantom(o) || !realTime && s.isUnwritten(o) })
	})
}

// mayBreak reports whether the history has an operation that could break a guarantee that is not about sessions.
func (s sample) mayBreak(text string) bool {
	g, _ := guarantee.Parse(text)
	updates := func(o operation) bool {
		keepsValue := o.Kind == history.CompareAndSet && o.Input.At(0) == o.Input.At(1)
		return acknowledged(o) && o.Kind != history.Read && (s.versioned || !keepsValue)
	}
	return s.some(func(o operation) bool {
		earlier := s.where(func(u operation) bool { return u.Key == o.Key && updates(u) && u.Complete < o.Invoke-g.Time })
		if g.Name == history.LinearizableWrites {
			return updates(o) && o.Kind == history.CompareAndSet
		}
		inSession := s.where(func(other operation) bool { return other.Process == o.Process && acknowledged(other) })
		if g.Name == history.Sequential && len(inSession.operations) < 2 {
			return false
		}
		return o.Kind == history.Read && acknowledged(o) && len(earlier.operations) > g.Versions
	})
}

func TestGuaranteesAgreeWithDefinitions(t *testing.T) {
	for guarantee, holds := range map[string]func(sample) bool{
		history.Linearizable:          sample.linearizable,
		history.Sequential:            sample.sequential,
		history.LinearizableWrites:    sample.linearizableWrites,
		"stale by at most 2ns":        func(s sample) bool { return s.staleBy(2, 0) },
		"stale by at most 7ns":        func(s sample) bool { return s.staleBy(7, 0) },
		"stale by at most 1 version":  func(s sample) bool { return s.staleBy(0, 1) },
		"stale by at most 2 versions": func(s sample) bool { return s.staleBy(0, 2) },
	} {
		t.Run(guarantee, func(t *testing.T) {
			forSeeds(t, func(seed uint64) string {
				s, claim := drawForGuarantees(seed), history.Claim{Guarantees: []string{guarantee}}
				result, want := checkWithWitnesses(t, s.run(claim), s.model()), holds(s)
				if s.versioned && guarantee == history.Sequential && strings.Contains(result.Guarantees[0].Reason, "could not be matched") {
					return "" // a documented limit
				}
				fails := !want || guarantee == history.LinearizableWrites && s.hasPhantom(true)
				got := result.Guarantees[0]
				endedEarly := strings.Contains(got.Reason, "ended before the bound") && s.final != history.Never && !s.linearizable()
				if got.Unexercised && !s.mayBreak(guarantee) || endedEarly {
					got.Verdict = guarantees.Holds
				}
				if got.Verdict != verdictOf(want) || fails != (result.AsClaimed == checker.NotAsClaimed) {
					return fmt.Sprintf("%s, want %s%s", result.Guarantees[0].Verdict, verdictOf(want), describe(s, claim, result))
				}
				return ""
			})
		})
	}
}

func TestSessionGuaranteesAgreeWithDefinitions(t *testing.T) {
	all := []string{history.MonotonicReads, history.ReadYourWrites, history.MonotonicWrites, history.WritesFollowReads, history.LinearizableWrites}
	for name, draw := range map[string]func(seed uint64) uint64{
		"alone":    func(seed uint64) uint64 { return 1<<(seed/20%4) | seed/80%2<<4 },
		"together": func(seed uint64) uint64 { return 1 + seed/20%15 | seed/300%2<<4 },
	} {
		t.Run(name, func(t *testing.T) {
			forSeeds(t, func(seed uint64) string {
				var claim history.Claim
				for i, guarantee := range all {
					if draw(seed)>>i&1 != 0 {
						claim.Guarantees = append(claim.Guarantees, guarantee)
					}
				}
				s := drawForGuarantees(seed)
				result := checkWithWitnesses(t, s.run(claim), s.model())
				if problem := compareSessions(s, claim.Guarantees, result); problem != "" {
					return problem + describe(s, claim, result)
				}
				return ""
			})
		})
	}
}

func compareSessions(s sample, claimed []string, result checker.Result) string {
	writes := slices.Contains(claimed, history.LinearizableWrites)
	realTime := writes && !s.versioned
	inRealTime := func(s sample) bool {
		return s.hasOrder(nil, writeOrder{realTime: realTime, versions: true, causal: true})
	}
	if writes && (!s.linearizableWrites() || !s.everyKey(inRealTime)) {
		// No order of the writes is admissible, so the session guarantees have no definite verdict.
		if !s.linearizableWrites() && result.AsClaimed != checker.NotAsClaimed {
			return "the writes are not linearizable"
		}
		return ""
	}
	together, ordered := s.sessions(claimed, realTime)
	monotonic, _ := s.sessions([]string{history.MonotonicReads}, realTime)
	if fails := !together || s.hasPhantom(writes); fails != (result.AsClaimed == checker.NotAsClaimed) {
		return fmt.Sprint("want failure: ", fails)
	}
	// Linearizability may reorder two operations of a session if one begins at the instant at which the other ends.
	touching := s.somePair(func(a, b operation) bool { return a.Process == b.Process && a.Complete == b.Invoke })
	for _, g := range result.Guarantees {
		want := guarantees.Holds
		alone, _ := s.sessions([]string{g.Guarantee}, realTime)
		needsOrder := !writes && !s.versioned && (g.Guarantee == history.MonotonicWrites || g.Guarantee == history.WritesFollowReads)
		switch {
		case g.Guarantee == history.LinearizableWrites:
			changes := func(o operation) bool {
				return acknowledged(o) && o.Kind != history.Read && (s.versioned || o.Kind == history.CompareAndSet && o.Input.At(0) != o.Input.At(1))
			}
			if !s.some(changes) && (!s.versioned || s.initial == absent) {
				want = guarantees.Unknown
			}
		case !s.exercises(g.Guarantee, realTime):
			want = guarantees.Unknown
		case !alone, !together && g.Verdict == guarantees.Broken:
			want = guarantees.Broken
		case !ordered, needsOrder && !monotonic:
			want = guarantees.Unknown
		case needsOrder && s.final != history.Never && (touching || !s.linearizable()) && g.Verdict == guarantees.Unknown:
			want = guarantees.Unknown // if the final reads found an overwritten value
		}
		if g.Verdict != want {
			return fmt.Sprintf("%s is %s, want %s", g.Guarantee, g.Verdict, want)
		}
	}
	return ""
}

func TestConvergenceAgreesWithDefinition(t *testing.T) {
	compare := func(seed uint64) string {
		random := anyDefects(seed, diverges)
		s := drawRegisters(random, 7, seed%8 == 4)
		model, agree, registers := s.model(), s.registersAgree, false
		random.final = false
		switch seed % 4 {
		case 1:
			s, model, agree = drawSet(random, 7), checker.Set, setsAgree
		case 2:
			s, model, agree = drawCounter(random, 7), checker.Counter, countersAgree
		default:
			registers = true
		}
		claim := history.Claim{Guarantees: []string{history.Converges, "converges within 2ns"}}
		result := checkWithWitnesses(t, s.run(claim), model)
		compared := s.somePair(func(a, b operation) bool {
			updated := s.some(func(o operation) bool {
				newVersion := s.versioned && acknowledged(o) && s.isUpdate(o)
				return o.Key == a.Key && (newVersion || history.Kinds(nil).Of(o.Kind).Changed(&o))
			})
			return a.Invoke >= s.final && b.Invoke >= s.final && a.Key == b.Key && (updated || s.initial != absent)
		})
		// The definition lets an unknown update excuse any difference, but the checker may see that it cannot.
		ambiguous := s.finalReadsDiffer() && s.some(func(o operation) bool { return o.Outcome == history.Info && history.Kinds(nil).Of(o.Kind).Updates })
		for i, bound := range []time.Duration{recovery, 2} {
			want := verdictOf(s.converges(bound, agree))
			if !compared {
				want = guarantees.Unknown
			}
			overwritten := registers && s.finalReadsDiffer() && s.endsOverwritten(bound)
			mayBreak := ambiguous || overwritten || i == 1 && s.mayBeLate(bound)
			if g := result.Guarantees[i]; g.Verdict != want && !(mayBreak && g.Verdict == guarantees.Broken) {
				return fmt.Sprintf("%s is %s, want %s%s", g.Guarantee, g.Verdict, want, describe(s, claim, result))
			}
		}
		return ""
	}
	// These are rare: a swap that ends before the write it replaces, one value in two versions, and a swap of only the version.
	for _, seed := range []uint64{31315, 31460, 40492} {
		if disagreement := compare(seed); disagreement != "" {
			t.Errorf("seed %d: %s", seed, disagreement)
		}
	}
	forSeeds(t, compare)
}

// mayBeLate reports whether a read differs from a later one on its key, although an update was due for it.
func (s sample) mayBeLate(bound time.Duration) bool {
	isRead := func(o operation) bool {
		return (o.Kind == history.Read || o.Kind == history.ReadAll) && acknowledged(o)
	}
	return s.somePair(func(a, b operation) bool {
		due := func(o operation) bool {
			return o.Key == a.Key && !isRead(o) && acknowledged(o) && o.Complete <= a.Invoke-bound
		}
		return isRead(a) && isRead(b) && a.Key == b.Key && a.Invoke <= b.Invoke && !a.Output.Equal(b.Output) && s.some(due)
	})
}

// endsOverwritten reports whether a final read of a register returned a value that an update had overwritten more than
// the bound before. The definition lets a recent update excuse that too, if another read returned its value.
func (s sample) endsOverwritten(bound time.Duration) bool {
	return s.somePair(func(read, update operation) bool {
		isFinalRead := read.Kind == history.Read && acknowledged(read) && read.Invoke >= s.final
		_, writes := s.writes(update)
		isDue := writes && acknowledged(update) && update.Complete <= s.final-bound
		if !isFinalRead || !isDue || read.Key != update.Key {
			return false
		}
		seen, _ := s.sees(read)
		sources := s.where(func(o operation) bool {
			value, writes := s.writes(o)
			return writes && o.Key == read.Key && value == seen && (o.Outcome == history.Info || o.Complete >= update.Invoke)
		})
		swapped := update.Kind == history.CompareAndSet && update.Input.At(0) == seen
		return len(sources.operations) == 0 || swapped && len(sources.operations) == 1 && sources.operations[0].Invoke <= update.Complete
	})
}

// finalReadsDiffer reports whether two nodes ended with different values of a key.
func (s sample) finalReadsDiffer() bool {
	return s.somePair(func(a, b operation) bool {
		return a.Invoke >= s.final && b.Invoke >= s.final && a.Key == b.Key && a.Node != b.Node && !a.Output.Equal(b.Output)
	})
}

// admitted reports whether an anomaly is among the allowed ones. Stale reads include dirty reads.
func admitted(claim history.Claim, name anomaly.Name) bool {
	allowed := slices.Concat(claim.Allow, claim.Expect)
	return !slices.Contains(claim.Forbid, string(name)) &&
		(slices.Contains(allowed, string(name)) || name == anomaly.DirtyRead && admitted(claim, anomaly.StaleRead))
}

// compareNames checks one history under one claim against the definitions.
func compareNames(t *testing.T, model checker.Model, s sample, f findings, claim history.Claim) string {
	t.Helper()
	result := checkWithWitnesses(t, s.run(claim), model)
	for _, v := range result.Violations {
		if v.Anomaly == anomaly.Diverged && s.finalReadsDiffer() {
			continue
		}
		if !slices.Contains(f.may, v.Anomaly) && len(v.Also) > 0 { // such as a lost commit that is a delete
			v.Anomaly = v.Also[0]
		}
		if !slices.Contains(f.may, v.Anomaly) && (!slices.Contains(f.alternatives, v.Anomaly) || !admitted(claim, v.Anomaly)) {
			return fmt.Sprintf("the history has no %s%s", v.Anomaly, describe(s, claim, result))
		}
	}
	for _, oneOf := range f.must {
		if !slices.ContainsFunc(oneOf, func(name anomaly.Name) bool { return admitted(claim, name) }) && result.AsClaimed != checker.NotAsClaimed {
			return fmt.Sprintf("%v is hidden%s", oneOf, describe(s, claim, result))
		}
	}
	if result.Verdict == checker.Unknown || result.KeysUnknown > 0 {
		return "undecided" + describe(s, claim, result)
	}
	return ""
}

// allBut returns the claims that allow all anomalies of a system but one, in each way to say that.
func allBut(names []anomaly.Name, forbidden anomaly.Name, form uint64) history.Claim {
	var allowed []string
	for _, name := range names {
		if name != forbidden {
			allowed = append(allowed, string(name))
		}
	}
	if form%2 == 0 && forbidden != anomaly.DirtyRead {
		return history.Claim{Expect: allowed}
	}
	return history.Claim{Allow: allowed, Forbid: []string{string(forbidden)}}
}

func TestAnomaliesAgreeWithDefinitions(t *testing.T) {
	for _, system := range systems {
		t.Run(system.name, func(t *testing.T) {
			forSeeds(t, func(seed uint64) string {
				random := anyDefects(seed, system.defects...)
				s := system.draw(random, 8)
				f := system.findings(s)
				claims := []history.Claim{{}}
				for _, name := range system.names {
					if len(f.may) > 0 {
						claims = append(claims, allBut(system.names, name, seed), history.Claim{Allow: []string{string(name)}})
					}
				}
				for _, claim := range claims {
					if problem := compareNames(t, system.model, s, f, claim); problem != "" {
						return problem
					}
				}
				return ""
			})
		})
	}
}

// A system that has only one defect passes if that is allowed. It fails if the defect shows and is
// not allowed, and if a second defect shows.
func TestDefectiveSystemsAgreeWithAllowances(t *testing.T) {
	for _, system := range systems {
		t.Run(system.name, func(t *testing.T) {
			forSeeds(t, func(seed uint64) string {
				random := anyDefects(seed, system.pure...)
				defect := random.defects[0]
				random.defects = random.defects[:1]
				s, claim := system.draw(random, 60), history.Claim{Allow: []string{string(defect)}}
				result := checkWithWitnesses(t, s.run(claim), system.model)
				if result.AsClaimed == checker.NotAsClaimed || result.KeysUnknown > 0 {
					return fmt.Sprintf("the system has only the defect %q%s", defect, describe(s, claim, result))
				}
				if strict := checker.Check(t.Context(), s.run(history.Claim{}), system.model, checker.Options{}); (strict.AsClaimed == checker.NotAsClaimed) != (result.Verdict == checker.Invalid) {
					return "the allowance changes the verdict" + describe(s, history.Claim{}, strict)
				}
				random.defects, random.final = append(random.defects, pick(random, system.defects...)), false
				s = system.draw(random, 10)
				return compareNames(t, system.model, s, system.findings(s), claim)
			})
		})
	}
}

func TestRegistersThatOnlyLoseHaveNoStaleReads(t *testing.T) {
	forSeeds(t, func(seed uint64) string {
		s := drawRegisters(anyDefects(seed, anomaly.LostCommit), 30, seed%3 == 0)
		claim := history.Claim{Allow: []string{"lost commit", "double swap"}}
		if s.versioned { // its name for a double swap
			claim.Allow[1] = "disorder"
		}
		result := checkWithWitnesses(t, s.run(claim), s.model())
		if result.AsClaimed == checker.NotAsClaimed || result.StaleReads.Certain > 0 {
			return fmt.Sprintf("%s stale reads%s", result.StaleReads, describe(s, claim, result))
		}
		return ""
	})
}

// checkWithWitnesses checks a run, and fails the test unless each witness shows its violation when it is checked alone.
func checkWithWitnesses(t *testing.T, run *history.Run, model checker.Model) checker.Result {
	t.Helper()
	result := checker.Check(t.Context(), run, model, checker.Options{})
	witnesstest.Require(t, run, witnesstest.All(result.Violations, result.Guarantees), func(part *history.Run) []anomaly.Violation {
		again := checker.Check(t.Context(), part, model, checker.Options{})
		return witnesstest.All(again.Violations, again.Guarantees)
	})
	return result
}
