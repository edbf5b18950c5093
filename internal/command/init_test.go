package command

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// initHere runs init in a new current directory, and returns the command that it suggests.
func initHere(t *testing.T) []string {
	t.Chdir(t.TempDir())
	code, stdout, stderr := Execute("init")
	if code != exitAsClaimed {
		t.Fatalf("init: exit code %d: %s", code, stderr)
	}
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	return strings.Fields(lines[len(lines)-1])
}

func TestInitWritesAValidTargetOnce(t *testing.T) {
	next := initHere(t)
	if _, err := fromfile.Target(next[len(next)-1]); err != nil {
		t.Errorf("%q: %v", next, err)
	}
	if code, _, stderr := Execute("init"); code != exitCrash || !strings.Contains(stderr, "not empty") {
		t.Errorf("second init: exit code %d: %s", code, stderr)
	}
	if code, _, stderr := Execute("init", "other", "--rashomon", "nowhere"); code != exitUsage || !strings.Contains(stderr, "--rashomon") {
		t.Errorf("init with a bad --rashomon: exit code %d: %s", code, stderr)
	}
}

func TestInitProposesATargetForAComposeFile(t *testing.T) {
	t.Chdir(t.TempDir())
	const compose = "services: {db1: {image: redis}, db2: {image: redis}}\n"
	if err := os.WriteFile("compose.yaml", []byte(compose), 0o666); err != nil {
		t.Fatal(err)
	}
	if code, stdout, stderr := Execute("init", "compose.yaml"); code != exitAsClaimed || !strings.HasSuffix(stdout, " run faulttest.yaml\n") {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	if target, err := fromfile.Target("faulttest.yaml"); err != nil || len(target.Services.Names) != 2 {
		t.Errorf("nodes %v, error %v", target.Services.Names, err)
	}
	if err := os.WriteFile("faulttest.yaml", []byte("edited"), 0o666); err != nil {
		t.Fatal(err)
	}
	for args, want := range map[string]string{"compose.yaml": "already exists", "missing.yml": "missing.yml", "compose.yaml --go": "cannot be combined",
		"compose.yaml --image redis": "cannot be combined", "--image ./Dockerfile": "name of a container image", "--image=": "name of a container image"} {
		if code, _, stderr := Execute(strings.Fields("init " + args)...); code == exitAsClaimed || !strings.Contains(stderr, want) {
			t.Errorf("init %s: exit code %d: %s", args, code, stderr)
		}
	}
	for name, want := range map[string]string{"compose.yaml": compose, "faulttest.yaml": "edited"} {
		if got, err := os.ReadFile(name); string(got) != want {
			t.Errorf("%s is now %q, %v", name, got, err)
		}
	}
	if entries, err := os.ReadDir("."); len(entries) != 2 {
		t.Errorf("the directory has %v, %v", entries, err)
	}
}

func TestInitUsesTheVersionOfAReleaseArchive(t *testing.T) {
	defer func(before string) { releaseVersion = before }(releaseVersion)
	releaseVersion = "v1.2.3"
	initHere(t)
	workflow, err := os.ReadFile(".github/workflows/rashomon-faulttest.yml")
	if err != nil || !strings.Contains(string(workflow), "/rashomon@v1.2.3 ") {
		t.Errorf("%v\n%s", err, workflow)
	}
}

func TestInitTargetPasses(t *testing.T) {
	testtier.RealTime(t, "runs servers in Python")
	if _, err := exec.LookPath("python3"); err != nil {
		testtier.Missing(t, err)
	}
	args := append(initHere(t)[1:], "--nodes=3", "--rate=100", "--warmup=1s", "--duration=2s", "--interval=500ms", "--recovery=1s", "--timeout=1s", "--seed=1")
	if code, stdout, stderr := Execute(args...); code != exitAsClaimed {
		t.Errorf("%q: exit code %d\n%s%s", args, code, stdout, stderr)
	}
}

func TestCustomInitCommandTakesPrecedence(t *testing.T) {
	custom := &cobra.Command{Use: "init", Run: func(*cobra.Command, []string) {}}
	root := Command{Name: "mine", Commands: []*cobra.Command{custom}}.rootCommand()
	for _, command := range root.Commands() {
		if command.Name() == "init" && command != custom {
			t.Error("the built-in init was added beside the custom one")
		}
	}
}

func TestInitWritesTheChosenClaim(t *testing.T) {
	for claim, want := range map[string]string{
		"consensus":            "linearizable, unavailable for at most 15s",
		"asynchronous-primary": "linearizable when healthy, loses at most 5s",
		"last writer wins":     "last writer wins, converges",
	} {
		t.Chdir(t.TempDir())
		_, _, stderr := Execute("init", "--claim", claim)
		target, err := fromfile.Target("faulttest/store.yaml")
		if got := strings.Join(target.Claim.Guarantees, ", "); err != nil || got != want {
			t.Errorf("%s: guarantees %q, error %v: %s", claim, got, err, stderr)
		}
		if failsOver := claim == "consensus"; target.NoFailover == failsOver || (target.Claim.Available == history.WithMajority) != failsOver {
			t.Errorf("%s: NoFailover is %t, and Available %q", claim, target.NoFailover, target.Claim.Available)
		}
	}
	if code, _, stderr := Execute("init", "other", "--claim", "fast"); code != exitUsage || !strings.Contains(stderr, "consensus") {
		t.Errorf("init with a bad --claim: exit code %d: %s", code, stderr)
	}
}

func TestInitClaimsAFailoverOnlyOfPeers(t *testing.T) {
	for compose, want := range map[string]bool{
		"services: {a: {image: store, ports: [80]}, b: {image: store, ports: [80]}, c: {image: store, ports: [80]}}":   true,
		"services: {primary: {image: redis}, replica: {image: redis, command: redis-server --replicaof primary 6379}}": false,
	} {
		t.Chdir(t.TempDir())
		if err := os.WriteFile("compose.yaml", []byte(compose), 0o666); err != nil {
			t.Fatal(err)
		}
		_, _, stderr := Execute("init", "compose.yaml")
		text, err := os.ReadFile("faulttest.yaml")
		if claimed := strings.Contains(string(text), "\nclaims:"); err != nil || claimed != want {
			t.Errorf("%s: got %v, %s%s", compose, err, stderr, text)
		}
	}
}
