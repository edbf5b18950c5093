package targets_test

import (
	"bytes"
	"context"
	"flag"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

var traceSeeds = flag.Int("trace-seeds", 1, "number of seeds for TestTraceOfCorrectRaftUnderDiskFaults")

// A votelessDisk plants a bug in a Raft node: its term and vote are never written to its log file.
type votelessDisk struct{ cluster.Disk }

func (d votelessDisk) Open(name string, flags int) (cluster.File, error) {
	file, err := d.Disk.Open(name, flags)
	if err != nil || name != "raft.log" {
		return file, err
	}
	return &votelessFile{File: file}, nil
}

type votelessFile struct{ cluster.File }

func (f *votelessFile) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte(" LastVote")) || bytes.Contains(line, []byte(" CurrentTerm ")) {
		return len(line), nil
	}
	return f.File.Write(line)
}

func TestUnpersistedVoteIsCaughtAcrossPowerLoss(t *testing.T) {
	t.Parallel()
	if ranPatched(t) {
		return
	}
	trial := newTrial(t, time.Second, virtual, "raft", "powerloss:all", workloads.Set{})
	correct := trial.Target.Program
	trial.Target.Program = func(place cluster.Place) cluster.Program {
		program := correct(place)
		run := program.Run
		program.Run = func(ctx context.Context, e cluster.Env) error {
			e.Disk = votelessDisk{e.Disk}
			return run(ctx, e)
		}
		return program
	}
	_, result := nodetest.Run(t, trial)
	if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool {
		return v.Anomaly == anomaly.ElectionSafety && strings.Contains(v.Sentence, "voted in term")
	}) {
		t.Errorf("no double vote was found: %v", result.Violations)
	}
}

// The trace keeps steps that a disk fault takes from the log. They are no violation.
func TestTraceOfCorrectRaftUnderDiskFaults(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	for _, faults := range []string{"powerloss,slowdisk,overlap", "powerloss:all:torn", "powerloss,eio,enospc,partition,overlap"} {
		for seed := range *traceSeeds {
			t.Run(faults+"/"+strconv.Itoa(seed+1), func(t *testing.T) {
				t.Parallel()
				if ranPatched(t) {
					return
				}
				trial := newTrial(t, time.Second, virtual, "raft", faults, workloads.Set{})
				trial.Seed = uint64(seed + 1)
				_, result := nodetest.Run(t, trial)
				if len(result.Violations) > 0 {
					t.Error(result.Violations)
				}
			})
		}
	}
}
