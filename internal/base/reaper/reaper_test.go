package reaper

import (
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

const roleVariable = "RASHOMON_REAPER_TEST"

// TestMain can also act as a harness, which is killed once its command has started a child.
func TestMain(m *testing.M) {
	script := os.Getenv(roleVariable)
	if script == "" {
		os.Exit(m.Run())
	}
	cmd := exec.Command("sh", "-c", script)
	cmd.Stdout, cmd.SysProcAttr = os.Stdout, &syscall.SysProcAttr{Setpgid: true}
	started, err := cmd.StderrPipe()
	if err == nil {
		_, err = StartGuarded(cmd)
	}
	if err == nil {
		_, err = io.ReadAll(started)
	}
	if err == nil {
		err = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	panic(err)
}

func TestChildrenEndWithAKilledHarness(t *testing.T) {
	harness := exec.CommandContext(t.Context(), os.Args[0])
	harness.Env = append(os.Environ(), roleVariable+"=(echo started; exec 2>&-; sleep 60; echo survived) & exec 2>&-; wait")
	// The output ends when the last process that has it open does.
	if output, err := harness.Output(); string(output) != "started\n" {
		t.Errorf("got %q, %v", output, err)
	}
}
