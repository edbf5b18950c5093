package fusedisk_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
)

// A bug in the server must end the harness. If it became an I/O error, the node would be blamed for a
// fault that nobody injected.
func TestPanicIsNotADiskFault(t *testing.T) {
	const dirVariable = "FUSEDISK_PANIC_DIR"
	if dir := os.Getenv(dirVariable); dir != "" {
		disk := fusedisk.New(dir)
		disk.PlantPanic()
		run(t, disk, dir, "steps", "write")
		return
	}

	disk, dir := newDisk(t)
	prepare(t, dir)
	run(t, disk, dir, "steps", "write") // The step works without the bug.

	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	server := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$")
	server.Env = append(os.Environ(), dirVariable+"="+dir)
	output, err := server.CombinedOutput()
	if err == nil || !strings.Contains(string(output), "fusedisk.(*node).Open(") {
		t.Errorf("the server ended with %v, and not with the panic in Open:\n%s", err, output)
	}
}
