//go:build amd64 || arm64

package sim

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestProgramSeesAMachine(t *testing.T) {
	programTest{pkg: goProgram, behavior: "machine"}.run(t).want(t,
		"name program\n", "stat [1001 (other) R]", "MemTotal: 2097152 k", "resident [1 1 0] 0", "cpus 8 15 clock state 0",
		"up|broadcast|multicast|running 1500 02:00:0a:4d:00:01 [10.77.0.1/24]", "batch 1 ping\nbatch 1 ping")
	programTest{pkg: goProgram, behavior: "watch"}.run(t).want(t, "changed config after 1s")
}

func TestProgramMemoryIsLimited(t *testing.T) {
	small := func(p *cluster.Program) { p.SimulatedMemory = 128 << 20 }
	var logs []string
	for _, behavior := range []string{"hoard", "hoard", "hoardmapped"} {
		run := programTest{pkg: goProgram, behavior: behavior, edit: small}.run(t)
		if want := "n1 signal: killed, out of memory at 128 MiB (see simulated-memory)"; !slices.Equal(run.exits, []string{want}) || len(run.escapes) > 0 {
			t.Errorf("%s: exits %q, escapes %q", behavior, run.exits, run.escapes)
		}
		logs = append(logs, run.logs["n1"])
	}
	if chunks := strings.Count(logs[0], "chunk"); chunks < 24 || chunks > 32 || chunks != strings.Count(logs[1], "chunk") {
		t.Errorf("two runs took %d and %d chunks of 4 MiB", chunks, strings.Count(logs[1], "chunk"))
	}
	programTest{pkg: goProgram, behavior: "ballast", edit: small}.run(t).want(t, "done")
}

func TestProgramDiskIsLimited(t *testing.T) {
	var untested []string
	programTest{
		pkg: goProgram, behavior: "fill", edit: func(p *cluster.Program) { p.SimulatedDisk = 16 << 20 },
		act: func(_ context.Context, s *simulation) error {
			untested = s.Untested()
			return nil
		},
	}.run(t).want(t, "wrote 16 write huge: no space left on device", "done")
	if !slices.Equal(untested, []string{"n1 had a full disk at 16 MiB; raise simulated-disk"}) {
		t.Errorf("untested: %q", untested)
	}
}

func TestLimitsAreAppliedOrRefused(t *testing.T) {
	main, run := func(cluster.Place) error { return nil }, func(context.Context, cluster.Env) error { return nil }
	for _, program := range []cluster.Program{
		{Main: main, SimulatedMemory: 1 << 30}, {Run: run, SimulatedDisk: 1 << 30},
		{Package: goProgram, SimulatedMemory: 512}, {Package: goProgram, SimulatedDisk: -1},
	} {
		_, err := build(cluster.Spec{Nodes: cluster.Names(1), Logs: t.TempDir(), Program: func(cluster.Place) cluster.Program { return program }}, 1, nil, nil)
		if err == nil || !strings.Contains(err.Error(), "must be at least 16 MiB, and does not apply") {
			t.Errorf("%+v: got %v", program, err)
		}
	}
}

func TestProgramThatCannotStartNamesTheRefusal(t *testing.T) {
	wantProcesses(t)
	_, _, err := harness.Run(t.Context(), harness.Trial{
		World: World(), Workload: workloads.Register{}, Nodes: 1, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
		Target: harness.Target{
			Name: "picky", Program: func(cluster.Place) cluster.Program {
				return cluster.Program{Package: goProgram, Args: []string{"picky"}}
			},
			Ready: func(context.Context, cluster.Cluster) error { return syscall.ECONNREFUSED },
			Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
				return nil, syscall.ECONNREFUSED
			},
		},
	})
	if want := "exit status 1 (the simulation had last refused to open /sys/class/dmi/id/product_uuid)"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q in it", err, want)
	}
}

func TestPositionIndependentProgramRepeats(t *testing.T) {
	wantProcesses(t)
	testtier.Nightly(t, "compiles the standard library once more")
	test := programTest{pkg: goProgram, behavior: "addresses", edit: func(p *cluster.Program) { p.BuildFlags = []string{"-buildmode=pie"} }}
	address := func() string {
		run := test.run(t)
		run.want(t, "a global is at 0x")
		_, rest, _ := strings.Cut(run.logs["n1"], " is at ")
		return strings.Fields(rest)[0]
	}
	if first, second := address(), address(); first != second || len(first) < len("0x100000000") {
		t.Errorf("the global was at %s, and then at %s", first, second)
	}
}

// The descriptor is invalid, so nothing is sent even if the call reaches the kernel.
func TestMainKeepsRealSocketsFromItsHosts(t *testing.T) {
	connect := func() error {
		return syscall.Connect(-1, &syscall.SockaddrInet4{Addr: [4]byte{10, 77, 0, 1}, Port: 7000})
	}
	simulateMain(t, 1, func(cluster.Place) error { select {} }, func(t *testing.T, _ *mainCluster) {
		if err := connect(); err != syscall.ECONNREFUSED { // It is not wrapped.
			t.Errorf("during a simulation: %v", err)
		}
	})
	if err := connect(); err != syscall.EBADF { // Likewise.
		t.Errorf("afterwards: %v", err)
	}
}
