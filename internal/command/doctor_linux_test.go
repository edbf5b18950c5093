package command

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// withoutSeccomp calls f on a thread that cannot install seccomp filters, nor can its children. The thread ends afterwards.
func withoutSeccomp(t *testing.T, f func()) {
	t.Helper()
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		const load, equal = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		filter := []unix.SockFilter{
			{Code: load}, // the call's number
			{Code: equal, K: unix.SYS_SECCOMP, Jt: 3},
			{Code: equal, K: unix.SYS_PRCTL, Jf: 3},
			{Code: load, K: 16}, // its first argument
			{Code: equal, K: unix.PR_SET_SECCOMP, Jf: 1},
			{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EINVAL)},
			{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		}
		program := unix.SockFprog{Len: 7, Filter: &filter[0]}
		if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
			done <- err
			return
		}
		if _, _, errno := unix.Syscall(unix.SYS_PRCTL, unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program))); errno != 0 {
			done <- errno
			return
		}
		f()
		done <- nil
	}()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

func TestDoctorNoticesMissingSeccomp(t *testing.T) {
	if got := diagnosePackage(t.Context(), true, io.Discard); got != "not tried" {
		t.Errorf("a quick diagnosis is %q", got)
	}
	withoutSeccomp(t, func() {
		var progress bytes.Buffer
		if got := diagnosePackage(t.Context(), false, &progress); !strings.HasPrefix(got, "no: seccomp filters are unavailable") || progress.Len() > 0 {
			t.Errorf("without seccomp, the diagnosis is %q after %q", got, &progress)
		}
	})
}

func TestDoctorRunsASimulatedNode(t *testing.T) {
	testtier.Nightly(t, "builds the command and a server for the simulation")
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	if err != nil {
		t.Fatal(err)
	}
	nowhere := t.TempDir()
	expect := func(want string, env ...string) {
		doctor := exec.CommandContext(t.Context(), binary, "doctor")
		doctor.Env = append(os.Environ(), kubernetes.Image+"=", "DOCKER_HOST=unix://"+filepath.Join(nowhere, "d"), "KUBECONFIG="+filepath.Join(nowhere, "k"))
		doctor.Env = append(doctor.Env, env...)
		output, err := doctor.Output()
		if _, got, _ := strings.Cut(string(output), "\n  package  "); err != nil || !strings.Contains(got, want) {
			t.Errorf("got %v, want a package with %q in\n%s", err, want, output)
		}
	}
	expect("yes\n")
	expect("the Go toolchain is required", "PATH="+nowhere)
	withoutSeccomp(t, func() { expect("no: seccomp") })
}
