// Package qemu runs tests on an emulated arm64 machine. It boots a kernel, because user-mode emulation has
// neither seccomp, ptrace nor the kernel's vDSO.
package qemu

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// Compiler is the C compiler for the guest.
const Compiler = "aarch64-linux-gnu-gcc"

const (
	emulator    = "qemu-system-aarch64"
	libraries   = "/usr/aarch64-linux-gnu/lib"
	cache       = "/var/cache/rashomon-arm64" // filled by .ci/arm64-kernels
	initPackage = "github.com/rashomon-io/rashomon/internal/testtier/qemu/testdata/guest"
)

// instructionTime makes the guest's clock advance by 4 ns for each instruction, which is near the speed of emulation.
// By default it follows the host's clock, so a program in the guest is charged for the time that QEMU waits for a core.
const instructionTime = "shift=2"

// Modes of the files in a Root.
const (
	directory  = 0o040755
	executable = 0o100755
	symlink    = 0o120777
)

// A Root is the guest's root directory, as an archive in the "newc" format of cpio.
type Root struct {
	archive []byte
	names   []string
}

// NewRoot returns a root with the C library and /bin/busybox. It ends the test if a tool is missing.
func NewRoot(t *testing.T) *Root {
	t.Helper()
	busybox := filepath.Join(cache, "busybox")
	for _, tool := range []string{emulator, Compiler, busybox} {
		if _, err := exec.LookPath(tool); err != nil {
			testtier.Missing(t, err, "; see .ci/nightly and .ci/arm64-kernels")
		}
	}
	r := new(Root)
	r.add("/etc", directory, nil)
	r.Copy(t, "/bin/busybox", busybox)
	for _, name := range []string{"ld-linux-aarch64.so.1", "libc.so.6"} {
		r.Copy(t, "/lib/"+name, filepath.Join(libraries, name))
	}
	r.Build(t, "/init", []string{"go", "build"}, initPackage)
	return r
}

func (r *Root) add(name string, mode uint32, data []byte) {
	if slices.Contains(r.names, name) {
		return
	}
	if dir := filepath.Dir(name); len(dir) > 1 {
		r.add(dir, directory, nil)
	}
	r.names = append(r.names, name)
	header := fmt.Appendf(nil, "070701%08x%08x%016x%08x%08x%08x%032x%08x%08x%s\x00", len(r.names), mode, 0, 1, 0, len(data), 0, len(name)+1, 0, name)
	for _, part := range [][]byte{header, data} {
		r.archive = append(r.archive, part...)
		r.archive = append(r.archive, make([]byte, -len(part)&3)...)
	}
}

// Copy adds a file of this machine.
func (r *Root) Copy(t *testing.T, name, from string) {
	t.Helper()
	data, err := os.ReadFile(from)
	if err != nil {
		t.Fatal(err)
	}
	r.add(name, executable, data)
}

// Symlink adds a symbolic link.
func (r *Root) Symlink(name, target string) { r.add(name, symlink, []byte(target)) }

// Build adds the program that a Go or C compiler builds from source.
func (r *Root) Build(t *testing.T, name string, compiler []string, source string, env ...string) {
	t.Helper()
	binary := filepath.Join(t.TempDir(), "binary")
	build := exec.CommandContext(t.Context(), compiler[0], slices.Concat(compiler[1:], []string{"-o", binary, source})...)
	build.Env = slices.Concat(os.Environ(), env, []string{"GOARCH=arm64", "CGO_ENABLED=0"})
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", build, err, output)
	}
	r.Copy(t, name, binary)
}

// A Command runs Go tests in the guest, with -test.v.
type Command struct {
	Dir       string
	Args, Env []string
}

// A Machine is a kernel and a processor. The guest may load the module /binfmt_misc.ko.
type Machine struct {
	Kernel string // a name in .ci/arm64-kernels
	CPU    string // the value of QEMU's -cpu
}

// TimeoutFlag returns the -test.timeout flag for a test binary in the guest. The speed of emulation depends on the
// host and on its load, so the guest has no limit of its own. It gets most of the time that t has left, and the
// remainder lets it print its goroutines before t times out, unless its clock is far behind the host's.
func TimeoutFlag(t *testing.T) string {
	t.Helper()
	deadline, ok := t.Deadline()
	if !ok {
		return "-test.timeout=0"
	}
	const guestShare = 0.9
	timeout := time.Duration(guestShare * float64(time.Until(deadline)))
	return "-test.timeout=" + timeout.String()
}

// Test boots the machine and runs the command. It fails t if a test fails or is skipped, or if one of
// the required tests does not run.
func (m Machine) Test(t *testing.T, root *Root, command Command, required ...string) {
	t.Helper()
	encoded, err := json.Marshal(command)
	if err != nil {
		t.Fatal(err)
	}
	complete := Root{archive: bytes.Clone(root.archive), names: slices.Clone(root.names)}
	complete.Copy(t, "/binfmt_misc.ko", filepath.Join(cache, m.Kernel, "binfmt_misc.ko"))
	complete.add("/command.json", executable, encoded)
	complete.add("TRAILER!!!", 0, nil)
	initramfs := filepath.Join(t.TempDir(), "initramfs")
	if err := os.WriteFile(initramfs, complete.archive, 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), emulator, "-machine", "virt", "-cpu", m.CPU, "-m", "3G", "-nographic", "-nic", "none",
		"-icount", instructionTime, "-no-reboot", "-kernel", filepath.Join(cache, m.Kernel, "vmlinuz"), "-initrd", initramfs, "-append", "quiet panic=-1").CombinedOutput()
	text := string(output)
	t.Log(text)
	if err != nil || !strings.Contains(text, "guest: result: <nil>") || strings.Contains(text, "--- SKIP") {
		t.Errorf("the tests have not all passed (%v)", err)
	}
	for _, name := range required {
		if !strings.Contains(text, "--- PASS: "+name+" ") {
			t.Errorf("%s has not passed", name)
		}
	}
}
