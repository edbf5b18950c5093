package tracer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Resident memory differs between runs, so a simulated kill for the lack of it would not repeat. The trial ends instead.

const (
	// Memory is measured after each memoryInterval of virtual time, and after each memoryTicks of processor time.
	memoryInterval, memoryTicks = 2 * time.Second, 25
)

// A memoryWatch says when a program's memory is measured next.
type memoryWatch struct {
	due    moment
	ticks  int
	warned bool
}

func (t *thread) checkMemoryAtTick() {
	m := t.program
	m.memory.ticks++
	if m.memory.ticks%memoryTicks == 0 {
		m.checkMemory(m.config.MemoryIsSet) // a warning would come at a varying time
	}
}

func (m *program) checkMemoryIfDue() {
	if m.clock.now >= m.memory.due {
		m.memory.due = m.clock.now + int64(memoryInterval)
		m.checkMemory(!m.memory.warned)
	}
}

// checkMemory compares each process, and optionally their sum, with the size of the machine. Pages of files do not count,
// because Linux could drop them.
func (m *program) checkMemory(together bool) {
	limit := m.config.Kernel.Memory
	processes := xslices.Filter(m.processes, func(p *process) bool { return !p.exited && !p.borrowsMemory })
	var total int64
	for _, p := range processes {
		size := p.realBytes("status", "RssAnon", "RssShmem")
		if size > limit {
			panic(abort(fmt.Sprintf("used more than %d MiB of memory in %s (see simulated-memory)", limit>>20, p.name)))
		}
		total += size
	}
	// Dividing each shared page among its users takes much longer.
	share := func(p *process) int64 { return p.realBytes("smaps_rollup", "Pss_Anon", "Pss_Shmem") }
	if !together || total <= limit || xslices.Sum(processes, share) <= limit {
		return
	}
	if m.config.MemoryIsSet {
		panic(abort(fmt.Sprintf("used more than %d MiB of memory in its %d processes together (see simulated-memory)", limit>>20, len(processes))))
	}
	m.memory.warned = true
	m.config.Untested(fmt.Sprintf("a node's processes together exceeded the default memory of %d MiB; set simulated-memory", limit>>20))
}

// realBytes adds up fields of one of the real process's files in /proc, which are in KiB.
func (p *process) realBytes(file string, fields ...string) (total int64) {
	fd, err := unix.Open("/proc/"+strconv.Itoa(p.real)+"/"+file, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	var text [2 * pageSize]byte
	n, _ := unix.Read(fd, text[:])
	for line := range strings.Lines(string(text[:max(n, 0)])) {
		if name, value, _ := strings.Cut(line, ":"); slices.Contains(fields, name) {
			kib, _ := strconv.ParseInt(strings.Trim(value, " \t\nkB"), 10, 64)
			total += kib << 10
		}
	}
	return total
}
