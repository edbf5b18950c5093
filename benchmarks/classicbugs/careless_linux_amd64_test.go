package classicbugs

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// huntCareless runs the shortest hunt that is followed by the trials for leaks and data races.
func huntCareless(t *testing.T, mistake string, flags ...string) (output, verdict string) {
	return huntBriefly(t, "careless.yaml:mistake="+mistake, flags...)
}

// huntBriefly is huntCareless for any target in testdata/careless.
func huntBriefly(t *testing.T, target string, flags ...string) (output, verdict string) {
	target, err := filepath.Abs("testdata/careless/" + target)
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"hunt", target, "--seed=1", "--seeds=20", "--nodes=3", "--duration=2s", "--rate=20", "--nemesis=partition,pause"}
	return execute(t, buildCommand(t), t.TempDir(), append(args, flags...)...)
}

func TestLeaks(t *testing.T) {
	testtier.Nightly(t, "hunts, and then simulates six minutes")
	leak := regexp.MustCompile(`added \d+ (\w+) on .* by main\.\S+ \(main.go:\d+\). If that is intended, add claims: {allow: \[leak\]}|$`)
	for mistake, want := range map[string]string{"goroutine": "goroutines", "descriptor": "descriptors", "accepted": "descriptors", "timeout": ""} {
		output, verdict := huntCareless(t, mistake, "--world=sim")
		found := leak.FindStringSubmatch(strings.Join(strings.Fields(output), " "))[1]
		if strings.HasPrefix(verdict, "PASS") != (want == "") || found != want || strings.Contains(output, "not tested: leaks") {
			t.Errorf("%s:\n%s", mistake, output)
		}
	}
}

func TestAClaimMayAllowLeaks(t *testing.T) {
	testtier.Nightly(t, "hunts, and then simulates six minutes")
	if output, verdict := huntBriefly(t, "allowed.yaml", "--world=sim"); !strings.HasPrefix(verdict, "PASS") {
		t.Error(output)
	}
}

// After each pause, the example's nodes keep more connections in their pools, and so their peers have more accepted ones.
func TestPoolsOfPeersAreNoLeak(t *testing.T) {
	testtier.Nightly(t, "hunts, and then simulates six minutes")
	file, err := filepath.Abs("../../examples/files/gostore.yaml")
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"hunt", file, "--seed=1", "--seeds=20", "--nodes=3", "--duration=1s", "--rate=50", "--nemesis=kill,pause", "--world=sim"}
	if output, verdict := execute(t, buildCommand(t), t.TempDir(), args...); !strings.HasPrefix(verdict, "PASS") {
		t.Error(output)
	}
}

func TestViolationInTheTrialForLeaksFailsTheHunt(t *testing.T) {
	testtier.Nightly(t, "hunts, and then simulates six minutes")
	if output, verdict := huntCareless(t, "uptime", "--world=sim"); !strings.HasPrefix(verdict, "FAIL") || !strings.Contains(output, "--recovery 5m20s") {
		t.Error(output)
	}
}

func TestDataRace(t *testing.T) {
	testtier.Nightly(t, "builds a server with -race, and runs it in real time")
	buildCommand(t)
	for _, test := range []struct{ cgo, verdict, want string }{
		{"1", "FAIL", `n1 has a data race between the \w+ in main.serve \(main.go:\d+\) and the \w+ in main.serve \(main.go:\d+\)`},
		{"0", "PASS", `not tested: data races: .*cgo`},
	} {
		t.Setenv("CGO_ENABLED", test.cgo)
		if output, verdict := huntCareless(t, "race"); !strings.HasPrefix(verdict, test.verdict) || !regexp.MustCompile(test.want).MatchString(output) {
			t.Errorf("CGO_ENABLED=%s:\n%s", test.cgo, output)
		}
	}
}

func TestDataRaceFromAGoTest(t *testing.T) {
	testtier.Nightly(t, "builds a test and a server with -race")
	t.Setenv("CGO_ENABLED", "1")
	output, err := exec.CommandContext(t.Context(), "go", "test", "-race", "-vet=off", "-timeout=0", "./testdata/careless").CombinedOutput()
	if saved, _ := filepath.Glob("testdata/careless/testdata/*"); err == nil || len(saved) > 0 || !strings.Contains(string(output), "n1 has a data race between") {
		t.Errorf("the test ended with %v and saved %q:\n%s", err, saved, output)
	}
}
