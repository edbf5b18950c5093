//go:build amd64 || arm64

package vdso

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Offsets in the hook's area, as in hook_linux_*.s.
const (
	turnOffset  = 8
	slotsOffset = 16
	codeOffset  = slotsOffset + 2*slotSize
)

var errReordered = errors.New("the linker reordered the clock hook's code; build without -randlayout")

// An image is the vDSO of this kernel. Every 64-bit process has the same, at an
// address of its own, so that one look at our own tells how to patch them all.
type image struct {
	right   []byte // as the kernel made it
	patched []byte // with area and jumps
	entries []int  // offsets of the jumps
	area    int    // offset of the hook
	end     int    // offset of the hook's end
}

var ownImage = sync.OnceValues(func() (*image, error) {
	p, err := openProcess(os.Getpid())
	if err != nil {
		return nil, err
	}
	defer p.mem.Close()
	right := make([]byte, p.size)
	if _, err := p.mem.ReadAt(right, p.base); err != nil {
		return nil, fmt.Errorf("read the vDSO: %w", err)
	}
	return newImage(right)
})

// newImage finds the functions and the free space in a vDSO.
func newImage(right []byte) (*image, error) {
	file, err := elf.NewFile(bytes.NewReader(right))
	if err != nil {
		return nil, fmt.Errorf("parse the vDSO: %w", err)
	}
	symbols, err := file.DynamicSymbols()
	if err != nil {
		return nil, fmt.Errorf("parse the vDSO: %w", err)
	}
	hook, starts, err := hookCode()
	if err != nil {
		return nil, err
	}
	area, found := findArea(file, right, len(hook))
	if !found {
		return nil, fmt.Errorf("this kernel's vDSO lacks the %d free bytes that the clock hook needs", len(hook))
	}
	i := &image{right: right, patched: bytes.Clone(right), area: area, end: area + len(hook)}
	copy(i.patched[area:], hook)
	for n, name := range hooked {
		entry, found := findEntry(symbols, name, right[:area])
		if !found {
			return nil, fmt.Errorf("this kernel's vDSO has no patchable %s", name)
		}
		i.entries = append(i.entries, entry)
		copy(i.patched[entry:], jump(area+starts[n]-entry))
	}
	return i, nil
}

// fileSize returns where the section headers end. They come last, and the rest of the page is padding.
func fileSize(vdso []byte) int {
	header := binary.LittleEndian
	end := header.Uint64(vdso[0x28:])                                              // e_shoff
	end += uint64(header.Uint16(vdso[0x3a:])) * uint64(header.Uint16(vdso[0x3c:])) // e_shentsize × e_shnum
	return int(min(end, uint64(len(vdso))))
}

// findArea places a hook at the end of a vDSO. If the padding is too short, the hook also covers section
// headers. They belong to no segment, so only debuggers read them.
func findArea(file *elf.File, vdso []byte, size int) (area int, found bool) {
	area = (len(vdso) - size) &^ 15
	if area < 0 || len(bytes.Trim(vdso[fileSize(vdso):], "\x00")) > 0 {
		return 0, false
	}
	overlaps := func(segment *elf.Prog) bool { return segment.Off+segment.Memsz > uint64(area) }
	return area, !slices.ContainsFunc(file.Progs, overlaps)
}

// findEntry returns the offset in code at which the named function gets its jump.
func findEntry(symbols []elf.Symbol, name string, code []byte) (entry int, found bool) {
	at := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == name })
	if at < 0 {
		return 0, false
	}
	start, size := symbols[at].Value, symbols[at].Size
	if size < jumpSize || start > uint64(len(code)) || size > uint64(len(code))-start {
		return 0, false
	}
	offset := jumpOffset(code[start:])
	return int(start) + offset, offset+jumpSize <= int(size)
}

// A process is one whose vDSO can be patched.
type process struct {
	pid        int
	base, size int64 // of its vDSO
	// mem is its memory, and stays that of the program it was opened for:
	// after exec another is needed.
	mem *os.File
}

var errNoVDSO = errors.New("has no vDSO")

// unmapped reports whether err means that a process's memory is gone, because it
// has exited or begun an exec. The tracer patches the new program when it stops.
func unmapped(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

func openProcess(pid int) (*process, error) {
	maps, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "maps"))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(maps)) {
		if !strings.HasSuffix(line, "[vdso]\n") {
			continue
		}
		var from, to int64
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err != nil {
			return nil, fmt.Errorf("parse %q in the memory map of process %d: %w", line, pid, err)
		}
		mem, err := os.OpenFile(filepath.Join("/proc", strconv.Itoa(pid), "mem"), os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		return &process{pid, from, to - from, mem}, nil
	}
	return nil, fmt.Errorf("process %d %w", pid, errNoVDSO)
}

// state tells what is in place: the hook, and the jumps to it. A vDSO that is
// neither right nor patched by us is an error.
func (p *process) state(i *image) (hook, jumps bool, err error) {
	got := make([]byte, p.size)
	if _, err := p.mem.ReadAt(got, p.base); err != nil {
		return false, false, fmt.Errorf("read the vDSO of process %d: %w", p.pid, err)
	}
	if len(got) == len(i.right) {
		hook = bytes.HasPrefix(got[i.area:], i.patched[i.area:i.area+turnOffset])
		switch head := got[:i.area]; {
		case bytes.Equal(head, i.right[:i.area]):
			return hook, false, nil
		case hook && bytes.Equal(head, i.patched[:i.area]):
			return true, true, nil
		}
	}
	return false, false, fmt.Errorf("process %d has an unexpected vDSO; it may be a 32-bit program, or another tool may have patched it; %w", p.pid, errForeign)
}

// install puts hook and jumps in place; the time stays right. No thread may run,
// and none may be inside a jump's bytes.
func (p *process) install(i *image) error {
	if err := p.checkNative(); err != nil {
		return err
	}
	hook, _, err := p.state(i)
	if err != nil {
		return err
	}
	// A hook that was left behind stays as it is: a thread may be inside.
	if !hook {
		if err := p.write(i.patched[i.area:i.end], i.area); err != nil {
			return err
		}
	}
	return p.writeEntries(i, i.patched)
}

func (p *process) writeEntries(i *image, from []byte) error {
	for _, entry := range i.entries {
		if err := p.write(from[entry:entry+jumpSize], entry); err != nil {
			return err
		}
	}
	return nil
}

// set makes the slot the one that the hook obeys. The slot that is not in turn
// is written first, and then the turn, by a single byte: a store that cannot
// tear, whatever the kernel copies with.
func (p *process) set(i *image, s slot) error {
	turn := make([]byte, 1)
	if _, err := p.mem.ReadAt(turn, p.base+int64(i.area+turnOffset)); err != nil {
		return fmt.Errorf("read the vDSO of process %d: %w", p.pid, err)
	}
	turn[0]++
	if err := p.write(s.bytes(), i.area+slotsOffset+int(turn[0]&1)*slotSize); err != nil {
		return err
	}
	return p.write(turn, i.area+turnOffset)
}

// inEntry tells whether an instruction at this address would be torn by
// writing the entries.
func (p *process) inEntry(i *image, pc int64) bool {
	for _, entry := range i.entries {
		if start := p.base + int64(entry); start < pc && pc < start+jumpSize {
			return true
		}
	}
	return false
}

func (p *process) write(b []byte, offset int) error {
	if _, err := p.mem.WriteAt(b, p.base+int64(offset)); err != nil {
		return fmt.Errorf("patch the vDSO of process %d: %w", p.pid, err)
	}
	return nil
}
