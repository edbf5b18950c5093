package failedrun_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestFailedCallIsNamedUntilItIsFixed(t *testing.T) {
	testtier.Full(t, "builds the command and a server for the simulation")
	const named = `which\s+hit\s+the\s+write\s+of\s+n1's\s+file\s+"log"\s+by\s+main.main.func1\s+\(main.go:40\)`
	c := newCheckout(t)
	c.edit(t, "server/main.go", `log.Fatal\("cannot write"\)`, `log.Print("cannot write")`)
	c.run(t, 1, "rashomon run store.yaml --dir bug"+trialFlags+" --nemesis eio:call:for=5ms:every=300ms@before:main.go:40", named)

	// Without its faults, the replay passes as if an edit had changed the schedule. The check of the fix draws them again.
	c.edit(t, "bug/nemesis.jsonl", `(?m)^.*"type":"(inject|heal)".*\n`, "")
	const counts = `{"version": 1, "seed": 1, "redrawn": {"failed": 10, "runs": 10}, "trial": {"world": "sim", "nodes": 1,
		"workload": "register", "nemesis": "eio:call:for=5ms:every=300ms@before:main.go:40", "duration_ns": 3000000000}}`
	must(t, os.WriteFile(filepath.Join(c.dir, "bug/neighbours.json"), []byte(counts), 0o600))
	c.run(t, 1, "rashomon run --replay bug --dir again", "did not recur, but")
	c.find(t, "again/similar/cause.json", "none") // Its seed is that of the first run to end, so its text varies.
}
