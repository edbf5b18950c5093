package programs

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestCrashAfterRefusedCall(t *testing.T) {
	testtier.Full(t, "simulates a Python server and its clients")
	p := newProject(t, "/usr/bin/python3")
	store := p.read("store.py")
	crashAfter := func(reaction string) {
		const crash = `
import ctypes, os, threading, time
def crash():
    ctypes.CDLL(None, use_errno=True).syscall(425, 0, None)  # io_uring_setup
    %s
    os.abort()
threading.Timer(1, crash).start()
`
		p.must(os.WriteFile(filepath.Join(p.dir, "store.py"), []byte(fmt.Sprintf(crash, reaction)+store), 0o600))
	}
	const trial = "run store.yaml --duration 1s --settle-timeout 500ms --nemesis none" + brief
	crashAfter("print(os.strerror(ctypes.get_errno()), flush=True); time.sleep(0.1)")
	p.run(trial, "aborted at .*after the simulation refused the system call io_uring_setup")
	crashAfter("os.sync()")
	p.run(trial, "FAIL: .*crash", "the simulation refused the system call io_uring_setup on n1")
}
