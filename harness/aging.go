package harness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/node/aging"
)

// oldDisks is a link in the run directory to aging.Plan.Disks. That path differs between runs, and so must not
// enter the simulation.
const oldDisks = ".old-disks"

// validateAge refuses an Age that cannot be applied.
func (t *resolver) validateAge() error {
	switch most := aging.Most.Writes(t.ValueSize); {
	case t.Age < 0 || t.Age > most:
		return fmt.Errorf("trial: invalid age %d (want at most %d writes of this size)", t.Age, most)
	case (t.Age > 0 || t.args.Aging.Ages) && len(t.Target.Roles) > 0:
		return errors.New("trial: a cluster with roles cannot be aged")
	case t.Age > 0 && !t.policy.SurvivesRestart():
		return errors.New("trial: a cluster cannot be aged if its data survives nothing")
	case t.Age > 0 && t.args.Aging.Disks == "":
		return errors.New("trial: a cluster is aged in a process of its own, so an age needs the command run or hunt, or package rashomontest")
	}
	return nil
}

// linkOldDisks creates the link oldDisks if the trial has a part in aging.
func (t *trialPlan) linkOldDisks() (remove func(), err error) {
	if t.args.Aging.Disks == "" {
		return func() {}, nil
	}
	link := filepath.Join(t.Dir, oldDisks)
	return func() { _ = os.Remove(link) }, os.Symlink(t.args.Aging.Disks, link)
}
