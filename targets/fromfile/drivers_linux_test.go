package fromfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestInvalidDrivers(t *testing.T) {
	for keys, want := range map[string]string{
		"{}":                                                    "add a load, a check or antithesis",
		"{check: {run: [a]}}":                                   "needs a load",
		"{load: {run: [a]}}":                                    "nothing would be checked",
		"{load: {run: []}, check: {run: [a]}}":                  `load: missing key "run"`,
		`{load: {run: ["{{.Adress}}"]}}`:                        "Adress",
		"{load: {run: [a], history: ../h}}":                     "not within the working directory",
		"{load: {run: [a], history: h, model: x}}":              `unknown model "x"`,
		"{load: {run: [a], history: h, parallel: 2}}":           "without a history",
		"{load: {run: [a], checks-itself: true, parallel: 65}}": "want 1 to 64",
		"{load: {run: [a]}, antithesis: true}":                  "cannot be combined",
		"{load: {run: [a]}, service: b}":                        "requires compose",
		"{antithesis: true, role: a}":                           "is not a role with",
		"{load: {run: [a]}, role: a}":                           "requires antithesis",
		"{antithesis: true}":                                    "only if the nodes do",
	} {
		if _, err := Target(write(t, "name: x\nprogram: [a]\ndrivers: "+keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

// runDrivers runs a short trial of two shell scripts, which get the node's address and the target file's directory.
func runDrivers(t *testing.T, load, check string) (_ checker.Result, dir string, err error) {
	t.Helper()
	const arguments = `, "{{.Address}}", "{{.Dir}}"]}`
	_, result, dir, err := runDriversIn(t, process.World(), "{load: {run: [bash, '{{.Dir}}/client.sh'"+arguments+", check: {run: ["+check+arguments+"}", load)
	return result, dir, err
}

// runDriversIn runs a short trial of a drivers section, beside which the script is client.sh.
func runDriversIn(t *testing.T, world cluster.World, section, script string) (runDir string, _ checker.Result, dir string, err error) {
	t.Helper()
	trial, dir := briefTrial(t, listener+"drivers: "+section, script)
	trial.World = world
	if trial.Workload, err = workloads.ByName(trial.Target.Defaults.Workload); err != nil {
		t.Fatal(err)
	}
	trial.Concurrency, trial.Seed = 0, 77
	_, result, err := harness.Run(t.Context(), trial)
	return trial.Dir, result, dir, err
}

const connects = `echo >"/dev/tcp/${1%:*}/${1#*:}"` + "\n"

func TestDriverCommandsShareADirectoryAndLeaveNothing(t *testing.T) {
	t.Parallel()
	load := connects + `echo "$RASHOMON_SEED" >seed; [ "$RASHOMON_RUN" != 1 ] || { sleep 600 & echo $! >"$2/child"; }`
	result, dir, err := runDrivers(t, load, `sh, -c, '[ "$(cat seed)" = 77 ] && [ "$(ls)" = seed ]'`)
	if err != nil || result.AsClaimed != checker.AsClaimed {
		t.Fatalf("got %s (%s, %v) and the error %v", result.AsClaimed, result.Why(), result.Violations, err)
	}
	child, err := os.ReadFile(filepath.Join(dir, "child"))
	if err != nil {
		t.Fatal(err)
	}
	if command, _ := os.ReadFile("/proc/" + strings.TrimSpace(string(child)) + "/cmdline"); len(command) > 0 { // A zombie has none.
		t.Errorf("%q still runs", command)
	}
}

func TestDriverCommandsThatTestNothing(t *testing.T) {
	t.Parallel()
	if _, _, err := runDrivers(t, "exit 0", "echo"); err == nil || !strings.Contains(err.Error(), "without connecting to any node") {
		t.Errorf("a load that does nothing: got %v", err)
	}
	result, _, err := runDrivers(t, connects, "./no-such-check")
	if err != nil || result.AsClaimed != checker.Undecided || !strings.Contains(result.Why(), "could not start") {
		t.Errorf("a missing check: got %s (%s) and the error %v", result.AsClaimed, result.Why(), err)
	}
}

func TestExitStatusMeansTheSameInEachWorld(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	t.Parallel()
	requireNamespaces(t)
	for name, world := range map[string]cluster.World{"process": process.World(), "netns": netns.World()} {
		for check, want := range map[string]checker.Conformance{
			"sh, -c, 'exit 0'":   checker.AsClaimed,
			"sh, -c, 'exit 1'":   checker.NotAsClaimed,
			"sh, -c, 'kill $$'":  checker.NotAsClaimed,
			"sh, -c, 'exit 127'": checker.Undecided,
			"./no-such-check":    checker.Undecided,
			"./store.yaml":       checker.Undecided,
		} {
			t.Run(name+"/"+check, func(t *testing.T) {
				t.Parallel()
				section := "{load: {run: [bash, '{{.Dir}}/client.sh', '{{.Address}}']}, check: {run: [" + check + "]}}"
				if _, result, _, err := runDriversIn(t, world, section, connects); err != nil || result.AsClaimed != want {
					t.Errorf("got %s (%s) and the error %v, want %s", result.AsClaimed, result.Why(), err, want)
				}
			})
		}
	}
}

func TestSecretsOfDriversAreMasked(t *testing.T) {
	t.Parallel()
	const section = `{load: {run: [bash, '{{.Dir}}/client.sh', --password, CANARYflag, "app:CANARYaddress@tcp(db)/shop"], history: h.edn},
  check: {run: [sh, -c, 'echo "rashomon-assert always false [kept] $0"; exit 1', --token=CANARYcheck]}}`
	const script = `echo "kept $2 $3"; cat >h.edn <<END
{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :info, :f :write, :value 1, :error "kept $2 $3 http://me:CANARYother@host"}
END`
	dir, _, _, err := runDriversIn(t, process.World(), section, script)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"driver-history", "history.jsonl", "result.json", "logs/drivers/0001-load.log"} {
		if text := readText(t, dir, name); strings.Contains(text, "CANARY") || !strings.Contains(text, "kept") {
			t.Errorf("%s has:\n%s", name, text)
		}
	}
}
