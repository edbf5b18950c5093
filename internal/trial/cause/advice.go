package cause

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A blame says whether a violation is due to an event that can destroy data.
type blame int

const (
	blameOpen blame = iota
	blameDestruction
	blameOther
)

// WithoutAdvice returns the sentence of a violation without the parts that depend on its cause.
func WithoutAdvice(v anomaly.Violation) string {
	return strings.Replace(strings.Replace(v.Sentence, v.IfCrashed, "", 1), v.IfLate, "", 1)
}

// advice returns those of the violation's sentences for a certain cause that its cause has not ruled out.
func (s *scene) advice() string {
	v := s.violation
	advice := savedData(s.run, v)
	blamed := s.blame()
	if blamed != blameOther {
		advice += v.IfCrashed
	}
	if blamed != blameDestruction {
		advice += v.IfLate
	}
	return strings.TrimSpace(advice)
}

// blame prefers what replays have shown to the evidence, as the rows do.
func (s *scene) blame() blame {
	if s.run.Manifest.Age > 0 { // Its disks are from a crash that is no event of the run.
		return blameOpen
	}
	faults := s.faults()
	_, restarted := s.finalRestart()
	if replayed, found := Read(s.run.Dir).Find(s.violation); found {
		faults = xslices.Filter(faults, func(f Fault) bool { return slices.Contains(replayed.Faults, f.Fault) })
		restarted = restarted && replayed.Restart
		switch {
		case !restarted && !slices.ContainsFunc(faults, Fault.mayDestroy):
			return blameOther
		case replayed.Undecided == 0:
			return blameDestruction
		}
	}
	linked := xslices.Filter(faults, func(f Fault) bool { return f.Linked && f.fit > possible })
	switch {
	case restarted, slices.ContainsFunc(linked, Fault.mayDestroy):
		return blameDestruction
	case len(linked) > 0:
		return blameOther
	}
	return blameOpen
}

// mayDestroy reports whether a fault can take data from a node's memory or disk.
func (f Fault) mayDestroy() bool { return marks.RowOf(f.Of()).Restarts() || f.Of().OnDisks() }

// savedData returns a sentence on where to look if replicas differ, or "".
func savedData(run *history.Run, v anomaly.Violation) string {
	if v.Anomaly != anomaly.Diverged && v.Shows != anomaly.Diverged || run.Dir == "" {
		return ""
	}
	if entries, _ := os.ReadDir(filepath.Join(run.Dir, history.DataDir)); len(entries) == 0 { // as for a store in memory
		return ""
	}
	return "Compare the nodes' files in " + history.DataDir + "/, beside the report."
}
