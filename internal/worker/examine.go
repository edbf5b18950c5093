package worker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
	"github.com/rashomon-io/rashomon/workloads"
)

// examinationFile, in the run directory, exists only until the worker's parent has read it.
const examinationFile = "examination.json"

// TrialToExamine returns a trial of the target with the described world and settings, but no workload or faults.
func TrialToExamine(ctx context.Context, c spec.Catalog, described spec.Trial, target harness.Target) (harness.Trial, error) {
	request := worldsetup.Request{Name: described.World}
	if c.World != nil {
		request.Lookup = func(name string) (cluster.World, error) { return c.World(spec.Trial{World: name}, target) }
	}
	trial, err := worldsetup.Choose(ctx, harness.Trial{Target: target}, request)
	described.Override(&trial)
	return trial, err
}

// Examine is like [examine.Target] with the catalog's workloads. The trial is the result of
// [TrialToExamine] for described, with a Dir and a Progress.
func (f Foreground) Examine(ctx context.Context, c spec.Catalog, described spec.Trial, trial harness.Trial) (examine.Examination, error) {
	if f.binary.Path == "" {
		return examine.Target(ctx, trial, samplersOf(ctx, c, trial.Target))
	}
	if _, err := pool.Foreground(ctx, f.binary, order{Trial: described, Examine: true}, trial.Dir, f.stdout, trial.Progress); err != nil {
		return examine.Examination{}, err
	}
	return takeExamination(trial.Dir)
}

// serveExamination is the worker's side of Examine.
func serveExamination(ctx context.Context, c spec.Catalog, described spec.Trial, dir string) error {
	target, err := c.Target(described.Target)
	if err != nil {
		return err
	}
	trial, err := TrialToExamine(ctx, c, described, target)
	if err != nil {
		return err
	}
	trial.Dir, trial.Progress = dir, os.Stderr
	found, err := examine.Target(ctx, trial, samplersOf(ctx, c, target))
	if err != nil {
		return err
	}
	return putExamination(dir, found)
}

// A sentExamination has the errors of an examination as texts, because JSON cannot decode an error.
type sentExamination struct {
	Found  examine.Examination
	Errors map[int]string // by index in errorsOf
}

func errorsOf(e *examine.Examination) []*error {
	all := []*error{&e.LeaderErr, &e.Linked}
	for i := range e.Looks {
		all = append(all, &e.Looks[i].Lack)
	}
	return all
}

func putExamination(dir string, found examine.Examination) error {
	found.Looks = slices.Clone(found.Looks)
	sent := sentExamination{found, map[int]string{}}
	for i, err := range errorsOf(&sent.Found) {
		if *err != nil {
			sent.Errors[i] = (*err).Error()
			*err = nil
		}
	}
	return runfiles.WriteJSON(filepath.Join(dir, examinationFile), sent)
}

func takeExamination(dir string) (examine.Examination, error) {
	path := filepath.Join(dir, examinationFile)
	defer os.Remove(path)
	var sent sentExamination
	if err := textfile.ReadJSON(path, &sent); err != nil {
		return examine.Examination{}, fmt.Errorf("read what the worker has found: %w", err)
	}
	for i, err := range errorsOf(&sent.Found) {
		if message, failed := sent.Errors[i]; failed {
			*err = errors.New(message)
		}
	}
	return sent.Found, nil
}

// samplersOf returns the workloads with which a target is examined.
func samplersOf(ctx context.Context, c spec.Catalog, target harness.Target) []harness.Sampler {
	all := workloads.All()
	if c.Workloads != nil {
		all = append(all, c.Workloads()...)
	}
	var samplers []harness.Sampler
	for _, workload := range all {
		if t, ok := workload.(*workloads.Transactions); ok && len(t.Mix.Shapes) > 0 {
			continue // its operations are those of others, too
		}
		workload = withDeletes(ctx, c, target, workload)
		if sampler, ok := workload.(harness.Sampler); ok {
			samplers = append(samplers, sampler)
		}
	}
	return samplers
}

// withDeletes adds its delete or remove to a workload, if the client declares that or the target's own
// workload sends it.
func withDeletes(ctx context.Context, c spec.Catalog, target harness.Target, workload harness.Workload) harness.Workload {
	own, _ := c.Workload(target.Defaults.Workload)
	lack, known := catalog.CanDelete(ctx, target, workload)
	declared := lack == nil && known
	switch workload.(type) {
	case workloads.Register:
		if register, _ := own.(workloads.Register); declared || register.DeletePercent > 0 {
			return workloads.Register{DeletePercent: 1}
		}
	case workloads.Set:
		if set, _ := own.(workloads.Set); declared || set.RemovePercent > 0 {
			return workloads.Set{RemovePercent: 1}
		}
	}
	return workload
}
