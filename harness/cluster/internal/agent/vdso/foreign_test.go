//go:build linux && (amd64 || arm64)

package vdso

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// elfFile returns the path of a file that has only an ELF header.
func elfFile(t *testing.T, machine elf.Machine) string {
	t.Helper()
	header := elf.Header64{Type: uint16(elf.ET_EXEC), Machine: uint16(machine)}
	copy(header.Ident[:], elf.ELFMAG)
	content, err := binary.Append(nil, binary.LittleEndian, header)
	path := filepath.Join(t.TempDir(), "program")
	if err := errors.Join(err, os.WriteFile(path, content, 0o700)); err != nil {
		t.Fatal(err)
	}
	return path
}

// emulate maps a program as an emulator would, and then prints readings.
func emulate(path string) error {
	fd, err := unix.Open(path, unix.O_RDONLY, 0)
	if err != nil {
		return err
	}
	if _, err := unix.Mmap(fd, 0, 64, unix.PROT_READ, unix.MAP_PRIVATE); err != nil {
		return err
	}
	return read(nil)
}

func (n *node) wantRefusal(clock cluster.Clock, reason string) {
	n.t.Helper()
	err := n.trySet(clock)
	if err == nil || !strings.Contains(err.Error(), reason) || !strings.HasSuffix(err.Error(), errors.ErrUnsupported.Error()) {
		n.t.Fatalf("set %+v: %v, want a refusal with %q", clock, err, reason)
	}
}

func TestEmulatedProgramIsRefused(t *testing.T) {
	n := newNode(t)
	clock := cluster.Clock{Offset: time.Hour}
	native := n.start(role("emulator", elfFile(t, elf.EM_BPF)))
	native.reading()
	near(t, native.readingsAfter(n.set(clock), 1)[0], "wall", clock.Offset)

	const other = elf.EM_X86_64 + elf.EM_AARCH64 - nativeMachine
	n.start(role("emulator", elfFile(t, other))).reading()
	n.wantRefusal(clock, "it runs "+architectures[other]+" code")
	now, _ := readClock(unix.CLOCK_REALTIME)
	near(t, native.readingsAfter(now, 1)[0], "wall", 0)

	if os.Getenv(guestVariable) != "" { // Only there is the test binary registered with binfmt_misc.
		n = newNode(t)
		n.set(clock)
		n.start(role("gate", "env", roleVariable+"=emulator", elfFile(t, other))).reading()
		n.wantRefusal(cluster.Clock{}, "started during the clock fault")
		n.wantRefusal(clock, "under an emulator")
	}
}
