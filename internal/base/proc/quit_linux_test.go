package proc

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"testing"
)

func TestGoProcessPrintsStacks(t *testing.T) {
	if !printsStacks(os.Getpid()) {
		t.Error("this process is not recognized")
	}
}

func TestOtherProcessesAreSpared(t *testing.T) {
	for _, script := range []string{"echo; read line", "trap exit QUIT; echo; read line"} {
		shell := exec.CommandContext(t.Context(), "sh", "-c", script)
		stdin, inErr := shell.StdinPipe()
		stdout, outErr := shell.StdoutPipe()
		if err := errors.Join(inErr, outErr, shell.Start()); err != nil {
			t.Fatal(err)
		}
		if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
			t.Fatal(err)
		}
		if err := Quit([]int{shell.Process.Pid}); !errors.Is(err, ErrNone) {
			t.Errorf("%s: got %v", script, err)
		}
		_, err := stdin.Write([]byte("\n"))
		if err = errors.Join(err, shell.Wait()); err != nil {
			t.Errorf("%s: %v", script, err)
		}
	}
}
