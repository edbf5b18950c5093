package classicbugs

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var (
	firstSeed    = flag.Int("seed", 1, "first seed")
	correctSeeds = flag.Int("seeds", 8, "number of seeds for each correct server")
	withRare     = flag.Bool("rare", false, "also hunt the bugs that 100 seeds may miss")
)

// commonBugs are the options of the bugs that a hunt finds soon.
var commonBugs = []string{
	"bug=group-commit", "bug=fsync-error-ignored", "bug=dsync-covers-file", "bug=torn-tail-kept", "bug=long-record-dropped",
	"engine=files,bug=directory-not-synced", "engine=files,bug=rename-without-sync", "engine=files,bug=overwrite-in-place",
	"bug=eof-ends-message", "bug=late-message", "bug=reused-after-timeout", "bug=reset-means-failed",
}

func TestDefaultHunt(t *testing.T) {
	testtier.Nightly(t, "hunts for each bug")
	t.Parallel()
	binary := buildCommand(t)
	bugs := slices.Clone(commonBugs)
	if *withRare {
		bugs = append(bugs, "bug=short-write", "bug=read-before-sync", "backup=true,bug=no-read-timeout")
	}
	for _, options := range bugs {
		t.Run(options, func(t *testing.T) {
			t.Parallel()
			output, verdict := hunt(t, binary, options, 100)
			if !strings.HasPrefix(verdict, "FAIL") || strings.Contains(verdict, "crashed") {
				t.Fatal(output)
			}
			t.Log(regexp.MustCompile(`(?m)^seed \d+: .*`).FindString(output))
		})
	}
	// Only a few seeds in 100 fill a disk, so this hunt names the fault. It still chooses the nodes, timing and load.
	t.Run("full disk", func(t *testing.T) {
		output, verdict := execute(t, binary, t.TempDir(), "hunt", target(t, "bug=short-write"), "--nemesis=enospc", fmt.Sprint("--seed=", *firstSeed), "--seeds=100")
		if !strings.HasPrefix(verdict, "FAIL") || strings.Contains(verdict, "crashed") {
			t.Fatal(output)
		}
	})
	t.Run("old cluster", func(t *testing.T) { testOldCluster(t, binary) })
	t.Run("shrunk site fault", func(t *testing.T) { testShrunkSiteFault(t, binary) })
	for _, options := range []string{"engine=log", "engine=files", "backup=true"} {
		t.Run("correct,"+options, func(t *testing.T) {
			t.Parallel()
			if output, verdict := hunt(t, binary, options, *correctSeeds); !strings.HasPrefix(verdict, fmt.Sprintf("PASS: no violations found in %d trials", *correctSeeds)) {
				t.Error(output)
			}
		})
	}
}

// Each of these faults exposes a bug that no built-in target has, and the correct server survives it.
func TestAimedFaults(t *testing.T) {
	testtier.Full(t, "builds the command and a server for the simulation")
	binary := buildCommand(t)
	for bug, faults := range map[string]string{
		"fsync-error-ignored": "eio:one:sync-errors",
		"short-write":         "enospc:one",
		"torn-tail-kept":      "powerloss:all:torn",
	} {
		for option, want := range map[string]string{bug: "FAIL", "none": "PASS"} {
			t.Run(faults+" "+option, func(t *testing.T) {
				t.Parallel()
				output, verdict := execute(t, binary, t.TempDir(), "run", target(t, "bug="+option), "--world=sim", "--workload=set", "--nemesis="+faults,
					"--nodes=1", "--rate=100", "--interval=300ms", "--warmup=200ms", "--duration=6s", "--recovery=500ms", "--sync-time=20ms", "--seed=1")
				if !strings.HasPrefix(verdict, want) || strings.Contains(verdict, "crashed") {
					t.Error(output)
				}
			})
		}
	}
}

func TestDiagnosis(t *testing.T) {
	testtier.Full(t, "builds the command and two servers, and needs Delve")
	binary := buildCommand(t)
	t.Run("simulated hang", func(t *testing.T) { testHang(t, binary, "sim", `[\d.]+ m?s( to [\d.]+ m?s)?`) })
	t.Run("real hang", func(t *testing.T) {
		testtier.RealTime(t, "runs a trial among processes")
		testHang(t, binary, "process", `\S+`)
	})
	t.Run("lost writes", func(t *testing.T) {
		testtier.Nightly(t, "hunts, shrinks and explains, as the tutorial's test does")
		testLostWrites(t, binary)
	})
}

// buildCommand returns the command with the patched runtime, which all tests of this checkout share.
func buildCommand(t testing.TB) string {
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// hunt returns the output of a hunt with default flags, and its last line.
func hunt(t *testing.T, binary, options string, seeds int) (output, verdict string) {
	return execute(t, binary, t.TempDir(), "hunt", target(t, options), fmt.Sprint("--seed=", *firstSeed), fmt.Sprint("--seeds=", seeds), "--parallel=1")
}

func target(t testing.TB, options string) string {
	file, err := filepath.Abs("store.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return file + ":" + options
}

// execute returns the output of a command that runs in dir, and its last line.
func execute(t testing.TB, binary, dir string, args ...string) (output, verdict string) {
	command := exec.CommandContext(t.Context(), binary, append(args, "--verbose")...) // which ends with the verdict
	command.Dir = dir
	text, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	output = strings.TrimSpace(string(text))
	return output, output[strings.LastIndexByte(output, '\n')+1:]
}
