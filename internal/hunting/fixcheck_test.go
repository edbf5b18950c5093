package hunting

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// The saved failure has no faults, so its replay passes as if an edit had changed the schedule. Its neighbours have them.
func TestCheckRunsTheNeighboursOfASavedFailure(t *testing.T) {
	testtier.Nightly(t, "repeats with a Go function what package failedrun tests with a package")
	dir, run := userModule(t)
	run("STORE_BUG=nosync go test -v -run TestStore", false, "similar runs")
	saved, _ := filepath.Glob(filepath.Join(dir, "testdata/rashomon/TestStore/*/*/neighbours.json"))
	if len(saved) != 1 {
		t.Fatalf("the saved neighbours are %q", saved)
	}
	for name, text := range map[string]string{
		seedFile:        `{"seed": 1, "workload": "register", "nemesis": "none"}`,
		"nemesis.jsonl": `{"time_ns":0,"type":"phase","phase":"faults"}` + "\n",
		"neighbours.json": `{"version": 1, "seed": 1, "redrawn": {"failed": 10, "runs": 10},
			"trial": {"workload": "register", "nemesis": "powerloss:all:unsynced:for=10ms:every=500ms", "duration_ns": 4000000000}}`,
	} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(saved[0]), name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run("STORE_BUG=nosync go test -run TestStore", false, "did not recur, but it is not fixed", "FAIL: the saved failure ")
	run("go test -v -run TestStore -rashomon.seeds 2", true, "the fix is confirmed: similar runs failed in 10 of 10 before, 0 of ")
	run("find testdata -name fixed.json -delete", true)

	if err := os.WriteFile(saved[0], []byte(`{"version": 1, "seed": 1, "replayed": {"failed": 1, "runs": 2}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	run("STORE_BUG=nosync go test -run TestStore -timeout 0", false, "a fix is not confirmed: similar runs failed in 1 of 2 before, 0 of 16 now", "delete testdata/")

	// With a time limit, the test goes on beyond the 24 runs that these counts would allow.
	if err := os.WriteFile(saved[0], []byte(`{"version": 1, "seed": 1, "replayed": {"failed": 2, "runs": 3}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	run("go test -v -run TestStore -rashomon.seeds 2 -timeout 1h", true, "the fix is confirmed: similar runs failed in 2 of 3 before, 0 of ")
}

// The store now syncs, but ignores a few writes whether or not there are faults.
func TestAnotherBugIsNotCalledAFailedFix(t *testing.T) {
	testtier.Nightly(t, "hunts, shrinks and checks a fix")
	_, run := userModule(t)
	run("STORE_BUG=nosync go test -run TestStore", false, "saved in")
	run("STORE_BUG=drop go test -run TestStore", false, "another finding", "unlike the recorded violation")
}
