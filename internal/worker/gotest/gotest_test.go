package gotest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A trial that has passed runs again, since its server may be another one by now. A test
// without a trial is cached, which shows that this test can fail.
func TestAPassIsNotCached(t *testing.T) {
	testtier.Full(t, "runs go test")
	for test, want := range map[string]bool{"TestWithTrial": false, "TestWithoutTrial": true} {
		var out []byte
		for range 2 {
			var err error
			if out, err = exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run", test, "./testdata/cached").CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
		}
		if cached := strings.Contains(string(out), "(cached)"); cached != want {
			t.Errorf("the second run of %s says %s", test, out)
		}
	}
}
