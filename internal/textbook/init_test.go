package textbook

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	_ "github.com/rashomon-io/rashomon/rashomontest"
)

// Every trial starts a process, so package initialization must be cheap. The test counts allocated
// bytes, which do not depend on the machine's load. A megabyte takes about 2 ms.
// This binary has all packages of the command, and one more like it would take seconds to link.
func TestInitializationIsCheap(t *testing.T) {
	const packageLimit, totalLimit = 400 << 10, 2 << 20
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^$")
	self.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	output, err := self.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	total := 0
	for _, match := range regexp.MustCompile(`(?m)^init github.com/rashomon-io/rashomon/(\S+) .* (\d+) bytes`).FindAllSubmatch(output, -1) {
		size, _ := strconv.Atoi(string(match[2])) // the pattern admits only digits
		total += size
		if size > packageLimit {
			t.Errorf("initializing %s allocates %d bytes, want at most %d", match[1], size, packageLimit)
		}
	}
	if total == 0 || total > totalLimit {
		t.Errorf("initializing this module's packages allocates %d bytes, want 1 to %d", total, totalLimit)
	}
}
