package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

var (
	crashes = []anomaly.Name{anomaly.NodeCrashed, anomaly.NoRestart}
	// outages are the anomalies of nodes that do not serve.
	outages = []anomaly.Name{anomaly.NoRecovery, anomaly.NoProgress, anomaly.NoFailover, anomaly.NoCatchUp, anomaly.WatchStalled}
)

// lookingPastKnown returns the run as its model should check it. A model may stop at the first violation of a key that
// the claim does not allow, so the anomalies of the known findings that the run could have are allowed there.
func lookingPastKnown(run *history.Run, claim policy.Policy) *history.Run {
	for _, k := range claim.Known() {
		if !k.HasSignature() && identity.Include(identity.Before(run, 0), k.Needs) {
			lenient := *run
			lenient.Manifest.Claim = policy.Allowing(run.Manifest.Claim, k.Anomaly)
			run = &lenient
		}
	}
	return run
}

// markKnown sets Known in the violations that would fail the run, but belong to a known finding. The report of the final
// reads may be nil.
func (r *Result) markKnown(run *history.Run, claim policy.Policy, report *loss.Report) {
	if len(claim.Known()) == 0 {
		return
	}
	var all, failing []*anomaly.Violation
	for i, v := range r.Violations {
		all = append(all, &r.Violations[i])
		if !claim.AllowsViolation(v) {
			failing = append(failing, &r.Violations[i])
		}
	}
	for _, g := range r.Guarantees {
		if g.Violation != nil {
			all, failing = append(all, g.Violation), append(failing, g.Violation)
		}
	}
	for _, k := range claim.Known() {
		finding := knownFinding{k.ID, run, report}
		instances := xslices.Filter(all, func(v *anomaly.Violation) bool { return finding.is(*v) })
		for _, v := range failing {
			isSymptom := func(instance *anomaly.Violation) bool { return finding.hasSymptom(*instance, *v) }
			if v.Known == "" && (slices.Contains(instances, v) || slices.ContainsFunc(instances, isSymptom)) {
				v.Known = k.Text
			}
		}
	}
}

// A knownFinding recognizes one accepted finding in a run.
type knownFinding struct {
	identity.ID
	run    *history.Run
	report *loss.Report // may be nil
}

// is reports whether a violation is the finding.
func (k knownFinding) is(v anomaly.Violation) bool {
	if k.HasSignature() {
		found, err := identity.Parse(v.Identity)
		return err == nil && k.Covers(found)
	}
	name := anomaly.Name(k.Anomaly)
	alike := diverges(name) && diverges(v.Anomaly) || slices.Contains(outages, name) && slices.Contains(outages, v.Anomaly)
	return (hasName(v, name) || alike) && k.precedes(v)
}

// precedes reports whether the events that the finding needs came before a violation, and before its updates were lost.
func (k knownFinding) precedes(v anomaly.Violation) bool {
	possible := identity.PossibleFrom(k.run, k.Needs)
	lostEarlier := k.report != nil && v.At() >= k.run.PhaseBegins(history.Final) && len(v.Witness) > 0 && k.report.LostBefore(v.Key, possible)
	return possible != history.Never && isNoLater(possible, v.At()) && !lostEarlier
}

// hasSymptom reports whether an instance of the finding can have caused another violation.
func (k knownFinding) hasSymptom(instance, v anomaly.Violation) bool {
	if slices.Contains(crashes, instance.Anomaly) {
		return slices.Contains(outages, v.Anomaly) && isNoLater(instance.At(), v.At()) && !trial.ServedAgain(k.run, instance.Node, v.At())
	}
	ofLoss := slices.Contains(anomaly.OfLoss(), string(v.Anomaly)) || v.Anomaly == anomaly.DirtyRead || diverges(v.Anomaly)
	if k.Anomaly != string(anomaly.LostCommit) || !ofLoss || !k.precedes(v) {
		return false
	}
	if v.Key == instance.Key || len(v.Witness) == 0 {
		return true
	}
	observer := v.Witness[len(v.Witness)-1]
	return identity.Hit(k.run, k.Needs, observer.Server(), v.At())
}

// isNoLater compares the times of two violations, of which the second may have none.
func isNoLater(first, second time.Duration) bool { return first <= second || second == 0 }

func diverges(name anomaly.Name) bool {
	return name == anomaly.Diverged || strings.HasPrefix(string(name), identity.Broken+history.Converges)
}

// acceptKnown marks a promise that only a known finding has broken. The user has accepted that, so it is not required.
func (p *Promise) acceptKnown() {
	if p.isPending() || p.Status == Held {
		p.lacks("a known finding breaks it")
		p.Required = false
	}
}

// accountForKnown adds a promise for each known finding, and accepts those that such a finding has broken. If the finding
// kept nodes from serving, the promises that were not checked still need another trial.
func (r *Result) accountForKnown(run *history.Run, claim policy.Policy) {
	known := claim.Known()
	if len(known) == 0 {
		return
	}
	occurred, outage := map[string]bool{}, false
	for _, v := range r.Foremost(run.Manifest.Claim) {
		if v.Known == "" {
			continue
		}
		for _, k := range known { // Several may accept it.
			occurred[k.Text] = occurred[k.Text] || v.Known == k.Text || knownFinding{ID: k.ID, run: run}.is(v)
		}
		outage = outage || slices.Contains(crashes, v.Anomaly) || slices.Contains(outages, v.Anomaly) || v.Anomaly == anomaly.MessageStorm
		if p := r.Promises.find(promiseOf(run, claim, v)); p != nil {
			p.acceptKnown()
		}
	}
	if outage {
		r.excuseOutage(trial.Unread(run))
	}
	for _, k := range known {
		p := Promise{Name: claims.Known(k.Text), Status: Held, Evidence: 1, Unit: "trial"}
		if occurred[k.Text] {
			p = Promise{Name: p.Name, Status: Broken, Detail: k.Reason}
		} else if !identity.Include(identity.Before(run, 0), k.Needs) {
			p.lacks("it needs " + identity.Join(k.Needs, " and "))
		}
		r.Promises = append(r.Promises, p)
	}
}

// excuseOutage adjusts the promises of a trial in which a known finding kept nodes from serving.
func (r *Result) excuseOutage(unread string) {
	for i := range r.Promises {
		p := &r.Promises[i]
		if p.Name == claims.Consistent || p.Name == claims.Kept || p.Name == claims.Replicated {
			p.doubt(unread)
		}
		if p.Status == NotChecked && p.Required && r.KeysUnknown == 0 {
			p.Unexercised, p.Required = true, p.Name != claims.Serves
		}
	}
}
