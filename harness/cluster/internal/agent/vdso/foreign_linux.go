//go:build amd64 || arm64

package vdso

import (
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// errForeign is wrapped by the error for a program that a patch of this kernel's vDSO may not affect.
var errForeign = errors.New("clock faults need a program or image built for linux/" + runtime.GOARCH)

// checkNative refuses a program of another architecture. Its emulator, such as Rosetta, has an ordinary vDSO
// but need not use it, so the patch could succeed and change nothing.
func (p *process) checkNative() error {
	if startedByBinfmt([]byte(proc.Read(p.pid, "auxv"))) {
		return fmt.Errorf("it runs under an emulator; %w", errForeign)
	}
	for line := range strings.Lines(proc.Read(p.pid, "maps")) {
		machine := p.mappedMachine(line)
		if name := architectures[machine]; name != "" && machine != nativeMachine {
			return fmt.Errorf("it runs %s code; %w", name, errForeign)
		}
	}
	return nil
}

// architectures omits machines such as BPF and GPUs, whose code native programs load.
var architectures = map[elf.Machine]string{elf.EM_X86_64: "amd64", elf.EM_386: "386", elf.EM_AARCH64: "arm64", elf.EM_ARM: "arm"}

// startedByBinfmt reports whether an auxiliary vector shows that binfmt_misc passed the program to an
// interpreter. Unlike the memory map, it shows that before the first instruction.
func startedByBinfmt(auxv []byte) bool {
	const entrySize, atExecFD = 16, 2
	for entry := range slices.Chunk(auxv, entrySize) {
		if len(entry) == entrySize && binary.LittleEndian.Uint64(entry) == atExecFD {
			return true
		}
	}
	return false
}

// mappedMachine returns the machine of the ELF file that begins at a line of the memory map, or EM_NONE.
func (p *process) mappedMachine(line string) elf.Machine {
	var from, to, offset, inode uint64
	var mode, device string
	_, err := fmt.Sscanf(line, "%x-%x %s %x %s %d", &from, &to, &mode, &offset, &device, &inode)
	if err != nil || offset != 0 || inode == 0 || mode != "r--p" && mode != "r-xp" {
		return elf.EM_NONE
	}
	const machineOffset = 18
	header := make([]byte, machineOffset+2)
	_, err = p.mem.ReadAt(header, int64(from))
	if err != nil || !strings.HasPrefix(string(header), elf.ELFMAG) {
		return elf.EM_NONE
	}
	return elf.Machine(binary.LittleEndian.Uint16(header[machineOffset:]))
}
