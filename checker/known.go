package checker

import (
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/record/identity"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

var (
	crashes = []anomaly.Name{anomaly.NodeCrashed, anomaly.NoRestart}
	// outages are the anomalies of nodes that do not serve.
	outages = []anomaly.Name{anomaly.NoRecovery, anomaly.NoProgress, anomaly.NoCatchUp, anomaly.WatchStalled}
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

// markKnown sets Known in the violations that would fail the run, but belong to a known finding.
func (r *Result) markKnown(run *history.Run, claim policy.Policy) {
	known := claim.Known()
	if len(known) == 0 {
		return
	}
	var failing []*anomaly.Violation
	for i, v := range r.Violations {
		if !claim.AllowsViolation(v) {
			failing = append(failing, &r.Violations[i])
		}
	}
	for _, g := range r.Guarantees {
		if g.Violation != nil {
			failing = append(failing, g.Violation)
		}
	}
	for _, v := range failing {
		if i := slices.IndexFunc(known, func(k identity.Known) bool { return isKnownAs(run, *v, k.ID) }); i >= 0 {
			v.Known = known[i].Text
		}
	}
	for _, v := range failing {
		for _, crash := range failing {
			if v.Known == "" && slices.Contains(outages, v.Anomaly) && slices.Contains(crashes, crash.Anomaly) && isNoLater(crash.At(), v.At()) {
				v.Known = crash.Known
			}
		}
	}
}

// isNoLater compares the times of two violations, of which the second may have none.
func isNoLater(first, second time.Duration) bool { return first <= second || second == 0 }

// isKnownAs reports whether a violation has an identity.
func isKnownAs(run *history.Run, v anomaly.Violation, id identity.ID) bool {
	if id.HasSignature() {
		found, err := identity.Parse(v.Identity)
		return err == nil && id.Covers(found)
	}
	name := anomaly.Name(id.Anomaly)
	return (hasName(v, name) || isSymptom(v.Anomaly, name)) && identity.Include(identity.Before(run, v.At()), id.Needs)
}

// isSymptom reports whether a bug that causes the second anomaly usually causes the first too.
func isSymptom(name, of anomaly.Name) bool {
	diverges := func(name anomaly.Name) bool {
		return name == anomaly.Diverged || strings.HasPrefix(string(name), identity.Broken+history.Converges)
	}
	switch {
	case of == anomaly.LostCommit:
		return slices.Contains(anomaly.OfLoss(), string(name)) || name == anomaly.DirtyRead || diverges(name)
	case diverges(of):
		return diverges(name)
	}
	return slices.Contains(outages, of) && slices.Contains(outages, name)
}

const brokenByKnown = "a known finding breaks it"

// accountForKnown adds a promise for each known finding, and waives those that such a finding has broken. If the finding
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
			occurred[k.Text] = occurred[k.Text] || isKnownAs(run, v, k.ID)
		}
		outage = outage || slices.Contains(crashes, v.Anomaly) || slices.Contains(outages, v.Anomaly) || v.Anomaly == anomaly.MessageStorm
		if p := r.Promises.find(promiseOf(run, claim, v)); p != nil {
			p.waive(brokenByKnown)
		}
	}
	if outage {
		r.excuseOutage(trial.Unread(run))
	}
	for _, k := range known {
		p := Promise{Name: claims.KnownPrefix + k.Text, Status: Held, Evidence: 1, Unit: "trial"}
		if occurred[k.Text] {
			p = tolerated(p.Name, k.Reason)
		} else if !identity.Include(identity.Before(run, 0), k.Needs) {
			p.waive("it needs " + identity.Join(k.Needs, " and "))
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
