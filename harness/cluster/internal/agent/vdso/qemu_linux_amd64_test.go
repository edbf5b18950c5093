package vdso

import (
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/qemu"
)

// guestScript makes the test binary the emulator of amd64 programs, with Rosetta's flags, and runs the tests.
// Its argument is their timeout flag.
const guestScript = `
busybox --install -s /bin
ip link set lo up
mount -t cgroup2 none /sys/fs/cgroup
insmod /binfmt_misc.ko
mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
echo ':amd64:M:18:\x3e\x00::/vdso.test:OCF' >/proc/sys/fs/binfmt_misc/register
/vdso.test -test.v "$1" -test.skip='TestRedis|TestJava'
/process.test -test.v "$1" -test.run='Clock|Unpatchable'
`

// The tests of this package, and those of the process world's clocks, pass on an arm64 processor with
// pointer authentication and BTI.
func TestClocksOnARM64(t *testing.T) {
	testtier.Nightly(t, "cross-compiles the tests, and runs them under QEMU")
	testtier.RealTime(t, "compares clocks")
	root := qemu.NewRoot(t)
	goTest := []string{"go", "test", "-c", "-vet=off", "-ldflags=-s -w"}
	root.Build(t, "/vdso.test", goTest, ".")
	root.Build(t, "/process.test", goTest, "../../../process")
	for _, name := range []string{"reader", "guarded"} {
		root.Build(t, "/bin/"+name, []string{qemu.Compiler, "-O2", "-mbranch-protection=standard"}, "testdata/"+name+".c")
	}
	for _, kernel := range []string{"linux-6.1", "linux-6.12", "linux-6.12-16k"} {
		t.Run(kernel, func(t *testing.T) {
			command := qemu.Command{
				Dir:  "/tmp",
				Args: []string{"/bin/busybox", "sh", "-ec", guestScript, "sh", qemu.TimeoutFlag(t)},
				Env:  []string{"PATH=/bin", guestVariable + "=1", testtier.Variable + "=1"},
			}
			machine := qemu.Machine{Kernel: kernel, CPU: "max,pauth-impdef=on,sve=off"} // The options only save time.
			machine.Test(t, root, command, "TestJump", "TestC", "TestLandingPads", "TestClockFollowsOneNode")
		})
	}
}
