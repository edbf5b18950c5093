package targets_test

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// ranPatched runs the test in a new process with the patched runtime, where a seed fixes the schedule. It returns
// false in that process, and true in the original one, whose test must then return. Use it where the outcome depends
// on the schedule. That includes a pass of hashicorp/raft under random faults, because the library has bugs.
func ranPatched(t *testing.T) bool {
	t.Helper()
	if overlay.Repeats() {
		return false
	}
	testtier.Full(t, "builds these tests with the patched runtime")
	call, _ := caller.Begin(t)
	binary, unpatched, err := worker.ThisTest(t.Context(), call, virtual, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if unpatched != nil {
		t.Fatal(unpatched)
	}
	arguments := append(call.Arguments(), "-test.v", "-test.artifacts", "-test.outputdir", t.ArtifactDir())
	test := exec.CommandContext(t.Context(), binary.Path, arguments...)
	test.Env = append(os.Environ(), binary.Env...)
	output, err := test.CombinedOutput()
	if err != nil || !bytes.Contains(output, []byte("--- PASS: "+t.Name()+" (")) {
		t.Errorf("the test did not pass with the patched runtime (%v):\n%s", err, output)
	}
	return true
}
