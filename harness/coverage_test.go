package harness_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// habits are the parts of its Env that a node of immuneTarget uses for each request.
type habits struct{ relays, writes, syncs, readsClock bool }

// immuneTarget is a correct store whose state is out of reach of every fault, like one that
// keeps its data in a real file during a simulation.
func immuneTarget(h habits) harness.Target {
	store := &vanishing{values: map[string]int64{}}
	run := func(ctx context.Context, e cluster.Env) error {
		listener, err := e.Network.Listen(e.Place.Listen)
		if err != nil {
			return err
		}
		return serve(ctx, listener, func(r request) response {
			if h.relays && e.Place.Node != "n1" {
				return relay(ctx, e, r)
			}
			if h.readsClock {
				e.Now()
			}
			if h.writes {
				if err := appendByte(e.Disk, h.syncs); err != nil {
					return response{Error: err.Error()}
				}
			}
			return store.answer(r)
		})
	}
	target := vanishingTarget(shared)
	target.Program = func(cluster.Place) cluster.Program { return cluster.Program{Run: run} }
	return target
}

func appendByte(disk cluster.Disk, sync bool) error {
	file, err := disk.Open("data", os.O_RDWR|os.O_CREATE|os.O_APPEND)
	if err != nil {
		return err
	}
	_, err = file.Write([]byte{1})
	if sync {
		err = errors.Join(err, file.Sync(), disk.Sync())
	}
	return errors.Join(err, file.Close())
}

func TestCoverage(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for _, test := range []struct {
		name, nemesis string
		habits        habits
		family        string
		reach         counts.Reach
		counter       string // that must be positive
		vacuous       string
	}{
		{"disk unused", "kill,powerloss", habits{}, "powerloss", counts.Unreachable, "", "Env.Disk"},
		{"disk unused by eio", "eio", habits{}, "eio", counts.Unreachable, "", "Env.Disk"},
		{"everything synced", "powerloss", habits{writes: true, syncs: true}, "powerloss", counts.Reached, "syncs", ""},
		{"nothing synced", "powerloss:all:unsynced", habits{writes: true}, "powerloss", counts.Reached, "bytes_dropped", ""},
		{"write errors", "eio:one:write-errors", habits{writes: true}, "eio", counts.Reached, "failed_calls", ""},
		{"sync errors without syncs", "eio:one:sync-errors", habits{writes: true}, "eio", counts.Unreachable, "", "saw no sync"},
		{"clock unused", "kill,clock", habits{}, "clock", counts.Unreachable, "", "Env.Now"},
		{"clock read", "clock", habits{readsClock: true}, "clock", counts.Reached, "clock_reads", ""},
		{"links unused", "partition,kill", habits{}, "partition", counts.Unreachable, "", "Env.Network"},
		{"links used", "partition:one", habits{relays: true}, "partition", counts.Reached, "packets", ""},
		{"one idle link", "rooms:n2/n3", habits{relays: true}, "partition", counts.NoEffect, "", ""},
		{"idle link beside a busy fault", "rooms:n2/n3,latency:all,overlap", habits{relays: true}, "partition", counts.NoEffect, "", ""},
		{"client links", "latency:clients", habits{}, "latency", counts.Reached, "client_packets", ""},
		{"all", "all", habits{relays: true}, "clock", counts.Unreachable, "", ""},
		{"all and a named family", "all,clock:one", habits{relays: true}, "clock", counts.Unreachable, "", "Env.Now"},
		{"unsupported family", "kill,members", habits{}, "members", counts.NotInjected, "", "remove members"},
	} {
		t.Run(test.name, func(t *testing.T) {
			faults, err := nemesis.Parse(test.nemesis, 400*time.Millisecond)
			if err != nil {
				t.Fatal(err)
			}
			_, result, err := harness.Run(t.Context(), harness.Trial{
				Target: immuneTarget(test.habits), World: sim.World(), Workload: workloads.Register{}, Nemesis: faults,
				Nodes: 3, Rate: 100, Duration: 8 * time.Second, Seed: 1, Dir: t.TempDir(),
			})
			if err != nil {
				t.Fatal(err)
			}
			want := checker.AsClaimed
			if test.vacuous != "" {
				want = checker.Undecided
			}
			if result.AsClaimed != want || !strings.Contains(result.Vacuous, test.vacuous) {
				t.Errorf("%s: %s; want %s, mentioning %q", result.Judgement(), result.Why(), want, test.vacuous)
			}
			i := slices.IndexFunc(result.Coverage, func(row counts.Coverage) bool { return row.Name == test.family })
			if i < 0 || result.Coverage[i].Reach != test.reach || test.counter != "" && result.Coverage[i].Counts[test.counter] <= 0 {
				t.Errorf("coverage %+v, want %s to be %q with %q counted", result.Coverage, test.family, test.reach, test.counter)
			}
			warned := slices.ContainsFunc(result.Notes, func(w string) bool { return strings.Contains(w, test.family+" faults could not reach") })
			if warned != (test.reach == counts.Unreachable && test.vacuous == "") {
				t.Errorf("warnings %q", result.Notes)
			}
		})
	}
}

// The default nemesis includes partitions, which one node cannot have. That matters only if the user has named them.
func TestCoverageOfOneNode(t *testing.T) {
	for text, want := range map[string]checker.Conformance{"default": checker.AsClaimed, "partition,kill": checker.Undecided} {
		faults, err := nemesis.Parse(text, 0)
		if err != nil {
			t.Fatal(err)
		}
		run, result, err := harness.Run(t.Context(), harness.Trial{
			Target: immuneTarget(habits{}), World: sim.World(), Workload: workloads.Register{}, Nemesis: faults,
			Nodes: 1, Rate: 100, Duration: 8 * time.Second, Seed: 1, Dir: t.TempDir(),
		})
		if err != nil {
			t.Fatal(err)
		}
		if result.AsClaimed != want {
			t.Errorf("%s: want %s, got %s", text, want, harness.Summary(run, result))
		}
	}
}
