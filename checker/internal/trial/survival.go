package trial

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// A crash is a kill or a power loss, by the nemesis or at the end of a trial.
type crash struct {
	time   time.Duration
	family string // empty unless the nemesis has injected it
	// hitsEveryCopy means that no other node need have had the victims' data.
	hitsEveryCopy bool
	// dropsWrites means that it was a power loss and may have discarded something. If dropsNames is set too, that
	// includes a name which ext4 would have kept.
	dropsWrites, dropsNames bool
}

// powerLoss returns the crash with what a power loss has discarded. The activity is nil if that is unknown.
func (c crash) powerLoss(mode string, activity *history.Activity) crash {
	unknown := activity == nil || len(activity.Counts) == 0
	c.dropsNames = mode == string(cluster.POSIX) && (unknown || activity.Counts[history.CommittedNamesLost] > 0)
	c.dropsWrites = unknown || c.dropsNames || activity.Counts[history.BytesDropped] > 0
	return c
}

// crashesOf returns those of a run, including the one from which an aged cluster has started.
func crashesOf(run *history.Run) (crashes []crash) {
	if run.Manifest.Age > 0 {
		crashes = append(crashes, crash{hitsEveryCopy: true})
	}
	tested := topology.Of(run.Manifest).Tested(run.Nodes())
	for _, f := range incident.Until(run.Events, history.Never) {
		row := marks.RowOf(f.Of())
		if f.Type != history.Inject || !row.Crashes() {
			continue
		}
		c := crash{time: f.Time, family: f.Family, hitsEveryCopy: run.Manifest.NoFailover || 2*len(f.Nodes) > len(tested)}
		switch {
		case !row.LosesUnsyncedData:
		case f.Heal == nil:
			c = c.powerLoss(f.Mode, nil)
		default:
			c = c.powerLoss(f.Mode, f.Heal.Activity)
		}
		crashes = append(crashes, c)
	}
	for _, e := range eventsOf(run, history.Restart) {
		c := crash{time: e.Time - e.Took, hitsEveryCopy: true}
		if e.Mode != "" {
			c = c.powerLoss(e.Mode, e.Activity)
		}
		if e.Reason == "" {
			crashes = append(crashes, c)
		}
	}
	return crashes
}

// survivalAdvice returns a sentence, with a leading space, if a violation may only show that the data does not survive a kill
// or a power loss. It says how to declare that.
func survivalAdvice(run *history.Run, v anomaly.Violation) string {
	claim := policy.Of(run.Manifest.Claim)
	if !run.Manifest.Defaults.Has(defaults.Survives) {
		return ""
	}
	suspects := xslices.Filter(crashesOf(run), func(c crash) bool { return isBetween(c.time, v) })
	some := func(is func(crash) bool) bool { return slices.ContainsFunc(suspects, is) }
	lostData := len(v.Witness) > 0 || v.Anomaly == anomaly.LostCommit
	var event string
	var survives history.Survival
	switch {
	case claim.POSIX() && some(func(c crash) bool { return c.dropsNames }):
		event = "a power loss on other file systems than ext4"
		survives = history.SurvivesPowerLossOnExt4
	case some(func(c crash) bool { return c.dropsWrites }):
		event = "a power loss"
		survives = history.SurvivesKill
	case lostData && some(func(c crash) bool { return c.hitsEveryCopy }):
		event = "a restart"
		survives = history.SurvivesNothing
	}
	if survives == "" || survives == claim.Survives() || !claim.SurvivesRestart() {
		return ""
	}
	step := policy.SurvivesOnly(survives).Step(run.Manifest)
	if namesUncovered(run, suspects, survives) {
		step += ", and do not name such faults"
	}
	if run.Manifest.Test != "" { // A saved failure would inject the same faults again.
		step += ", and delete the saved failure"
	}
	return fmt.Sprintf(" If the data need not survive %s, %s.", event, step)
}

// isBetween reports whether a time is before a violation, and after the first operation of its witness if it has one. A driver
// does not say which earlier data it rests on.
func isBetween(t time.Duration, v anomaly.Violation) bool {
	mayPrecede := func(o history.Operation) bool { return o.Invoke <= t || o.Kind == history.DriverRun }
	began := len(v.Witness) == 0 || slices.ContainsFunc(v.Witness, mayPrecede)
	return began && t <= v.At()
}

// namesUncovered reports whether one of the crashes was asked for by name, and would remain under a weaker claim.
func namesUncovered(run *history.Run, crashes []crash, survives history.Survival) bool {
	weaker := policy.Of(history.Claim{Survives: survives})
	asked := requestedFamilies(run.Manifest)
	return slices.ContainsFunc(crashes, func(c crash) bool {
		return asked[c.family].Named && !weaker.Covers(family.Named(c.family))
	})
}
