package gobuild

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

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/world/patch"
	"github.com/rashomon-io/rashomon/internal/world/runenv"
)

// These come from Debian's debian-installer-12-netboot-arm64, gcc-aarch64-linux-gnu and libc6-dev-arm64-cross.
const (
	arm64Kernel    = "/usr/lib/debian-installer/images/12/arm64/text/debian-installer/arm64/linux"
	arm64Compiler  = "aarch64-linux-gnu-gcc"
	arm64Libraries = "/usr/aarch64-linux-gnu/lib"
)

// An initramfs is an archive in the "newc" format of cpio, which Linux unpacks as its root directory.
type initramfs struct {
	bytes.Buffer
	names []string
}

func (a *initramfs) add(name string, mode uint32, data []byte) {
	if slices.Contains(a.names, name) {
		return
	}
	if dir := filepath.Dir(name); len(dir) > 1 {
		a.add(dir, 0o040755, nil)
	}
	a.names = append(a.names, name)
	fmt.Fprintf(a, "070701%08x%08x%016x%08x%08x%08x%032x%08x%08x%s\x00", len(a.names), mode, 0, 1, 0, len(data), 0, len(name)+1, 0, name)
	a.Write(make([]byte, -a.Len()&3))
	a.Write(data)
	a.Write(make([]byte, -a.Len()&3))
}

func (a *initramfs) copy(t *testing.T, name, from string) {
	t.Helper()
	data, err := os.ReadFile(from) //nolint:gosec // The test has chosen it.
	if err != nil {
		t.Fatal(err)
	}
	a.add(name, 0o100755, data)
}

// addPrograms builds the nodes of package sim's tests, and adds them to the archive as this invocation's binaries.
// The guest then needs no toolchain.
func (a *initramfs) addPrograms(t *testing.T, sim string) {
	t.Helper()
	architecture = "arm64"
	t.Cleanup(func() { architecture = "amd64" })
	t.Setenv("CC", arm64Compiler)
	for _, dir := range []string{"testdata/program", "testdata/cprogram", "testdata/cachedstore", "testdata/asserting", "testdata/forwarder", "../../../examples/files/gostore"} {
		t.Setenv("CGO_ENABLED", map[bool]string{false: "0", true: "1"}[dir == "testdata/cprogram"])
		program := cluster.Program{Package: filepath.Join(sim, dir)}
		binary, err := Executable(t.Context(), program, true, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, pattern := range []string{binary + "*", program.Package + "/*.go", program.Package + "/*/*.go"} { // tests read the sources
			names, _ := filepath.Glob(pattern)
			for _, name := range names {
				a.copy(t, name, name)
			}
		}
		for key, path := range built.paths {
			if path == binary {
				a.add(filepath.Join(opened.Load().invocation, key), 0o120777, []byte(binary))
			}
		}
	}
	for _, name := range []string{"ld-linux-aarch64.so.1", "libc.so.6"} {
		a.copy(t, "/lib/"+name, filepath.Join(arm64Libraries, name))
	}
}

// The tests of Program.Package pass on an emulated arm64 machine. It boots a kernel, because user-mode emulation has no seccomp.
func TestSimulationOnARM64(t *testing.T) {
	testtier.Nightly(t, "cross-compiles the simulation, and runs it under QEMU")
	for _, tool := range []string{"qemu-system-aarch64", arm64Compiler} {
		if _, err := exec.LookPath(tool); err != nil {
			testtier.Missing(t, err)
		}
	}
	toolchain, err := patch.ForHarness(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	cache, err := rebuild.Cache()
	if err != nil {
		t.Fatal(err)
	}
	var root initramfs
	sim, err := filepath.Abs("../../../harness/cluster/sim")
	if err != nil {
		t.Fatal(err)
	}
	scratch := t.TempDir()
	for name, args := range map[string][]string{"init": {"build", "./testdata/guest"}, "test": {"test", "-c", "-vet=off", sim}} {
		binary := filepath.Join(scratch, name)
		build := exec.CommandContext(t.Context(), toolchain.Go, slices.Concat(args[:1], toolchain.Flags, []string{"-o", binary}, args[1:])...) //nolint:gosec // It is the go command.
		build.Env = slices.Concat(os.Environ(), toolchain.Env, []string{"GOARCH=arm64", "CGO_ENABLED=0"})
		if output, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, output)
		}
		root.copy(t, "/"+name, binary)
	}
	root.addPrograms(t, sim)
	command, err := json.Marshal(map[string]any{
		"Dir": sim, "Args": []string{"/test", "-test.v", "-test.run=^TestProgram", "-test.timeout=20m"},
		"Env": slices.Concat(runenv.Deterministic, Environment(), []string{"XDG_CACHE_HOME=" + filepath.Dir(cache), testtier.NightlyVariable + "=1"}),
	})
	if err != nil {
		t.Fatal(err)
	}
	root.add("/etc", 0o040755, nil)
	root.add("/command.json", 0o100644, command)
	root.add("TRAILER!!!", 0, nil)
	archive := filepath.Join(scratch, "initramfs")
	if err := os.WriteFile(archive, root.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(t.Context(), "qemu-system-aarch64", "-machine", "virt", "-cpu", "neoverse-n1", "-m", "3G", //nolint:gosec // The test has chosen the paths.
		"-nographic", "-nic", "none", "-no-reboot", "-kernel", arm64Kernel, "-initrd", archive, "-append", "quiet panic=-1").CombinedOutput()
	text := string(output)
	if t.Log(text); err != nil || !strings.Contains(text, "guest: result: <nil>") || !strings.Contains(text, "--- PASS: TestProgramTrials") || strings.Contains(text, "--- SKIP") {
		t.Errorf("the tests have not all passed (%v)", err)
	}
}
