package hunting

import (
	"bufio"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestWorkersActOnTheUsersTest(t *testing.T) {
	dir, run := userModule(t)
	run("go test -c -vet=off -o store.test", true)
	const test = " ./store.test -test.run TestAction"
	output := run("ACTION=log"+test+" -test.v", true, "the message\n        and its second line\n", "--- PASS")
	if strings.Count(output, "before the call") != 1 || strings.Count(output, "the message") != 1 {
		t.Errorf("messages are repeated:\n%s", output)
	}
	run("ACTION=error"+test, false, "FAIL: the test failed during a trial", "the message", "-rashomon.seed=1")
	run("ACTION=fatal"+test+" -test.v", false, "FAIL: the test failed during a trial", "the message")
	run("ACTION=cleanup"+test, false, "the message")
	run("ACTION=skip PLACE=prepare"+test+" -test.v", true, "the message", "--- SKIP")
	for _, check := range []string{"mock", "leaks"} {
		run("CHECK="+check+" ./store.test -test.run TestLateChecks", true)
	}
	const deletes = " ./store.test -test.run TestDelete -test.v"
	run("DELETE=inherited"+deletes, true)
	run("DELETE=inherited OFFLINE=1"+deletes, true, "deletes, because the client only inherits")
	for _, how := range []string{"DELETE=declared", "DELETE=requested", "DELETE=requested OFFLINE=1"} {
		run("rm -rf testdata && "+how+deletes, false, "value resurrected")
	}

	endless := exec.CommandContext(t.Context(), "./store.test", "-test.run", "TestEndless")
	endless.Dir, endless.Env = dir, append(os.Environ(), "GOFLAGS=-mod=mod", "GOWORK=off")
	stdout, err := endless.StdoutPipe()
	if err == nil {
		err = endless.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	output = ""
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if output == "" {
			_ = endless.Process.Signal(syscall.SIGTERM) // Wait reports the effect.
		}
		output += lines.Text() + "\n"
	}
	err = endless.Wait()
	if endless.ProcessState.Exited() || !strings.HasPrefix(output, "store: FAIL (") || !strings.Contains(output, "\nFAIL: store has ") {
		t.Errorf("the interrupted test ended with %v:\n%s", err, output)
	}
}

func TestNodesAndRacesFailTheUsersTest(t *testing.T) {
	testtier.Nightly(t, "builds a module with the race detector")
	testtier.RealTime(t, "runs trials among processes")
	_, run := userModule(t)
	run("CGO_ENABLED=1 ACTION=log go test -race -run TestAction", true)
	run("CGO_ENABLED=1 ACTION=race go test -race -run TestAction", false, "WARNING: DATA RACE", "gotest_test.go")
	run("ACTION=error PLACE=node go test -run TestAction", false, "the message")
	run("rm -rf testdata && ACTION=log STORE_BUG=forget go test -run TestAction -rashomon.seeds 20", false, "FAIL: store has ", "the message")
}
