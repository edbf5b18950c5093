package tracer

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The functions in this file describe a process in /proc; see proc(5). Another program may call them, also after the process has ended.

// publish adds a new process to /proc.
func (p *process) publish() {
	p.uptimeAtStart = max(time.Duration(p.program.clock.now-p.program.clock.origin), kernel.Uptime)
	p.kernel.Files().PublishProcess(func() []files.Entry {
		first := &thread{process: p, id: p.pid, name: p.name} // if that has exited
		if threads := p.threads(); len(threads) > 0 && threads[0].id == p.pid {
			first = threads[0]
		}
		return append(first.procEntries(), files.Entry{Name: "task", List: p.threadEntries})
	})
}

func (p *process) threadEntries() []files.Entry {
	return xslices.Map(p.threads(), func(t *thread) files.Entry { return files.Entry{Name: strconv.Itoa(t.id), List: t.procEntries} })
}

func (t *thread) procEntries() []files.Entry {
	p := t.process
	entries := append(p.kernel.ProcEntries("/proc/self/", "cgroup", "io", "mountinfo", "mounts", "statm"), []files.Entry{
		{Name: "cmdline", Text: p.commandLine},
		{Name: "comm", Text: func() string { return t.name + "\n" }, Set: t.setName},
		{Name: "cwd", Link: func() files.Link { return p.kernel.Files().LinkTo(unix.AT_FDCWD) }},
		{Name: "environ", Text: func() string { return p.memoryText(p.envAt, p.envEnd) }},
		{Name: "fd", List: p.descriptorEntries},
		{Name: "limits", Text: p.limitTable},
		{Name: "maps", Text: p.maps},
		{Name: "net", List: p.program.networkEntries},
		{Name: "oom_score_adj", Text: func() string { return cmp.Or(p.oomScore, "0") + "\n" }, Set: func(text string) { p.oomScore = strings.TrimSpace(text) }},
		{Name: "root", Link: func() files.Link { return files.Link{Target: "/"} }},
		{Name: "stat", Text: t.statLine},
		{Name: "status", Text: t.statusText},
	}...)
	if p.executable != "" && !p.exited {
		entries = append(entries, files.Entry{Name: "exe", Link: func() files.Link { return files.Link{Target: p.executable} }})
	}
	return entries
}

func (t *thread) setName(name string) {
	name, _, _ = strings.Cut(name, "\x00")
	t.name = shortName(name)
	if t.id == t.process.pid {
		t.process.name = t.name
	}
}

func (p *process) descriptorEntries() (entries []files.Entry) {
	for fd, d := range p.descriptors {
		if d.file != nil && !p.program.killed {
			entries = append(entries, files.Entry{Name: strconv.Itoa(fd), Link: func() files.Link { return p.linkTo(d.file) }})
		}
	}
	return entries
}

func (p *process) linkTo(f *openFile) files.Link {
	table, stat := p.kernel.Files(), p.stat(f).Stat_t
	switch {
	case f.isOutput():
		return table.LinkToForeign(fmt.Sprintf("pipe:[%d]", stat.Ino), stat, output{p.program, f})
	case f.isFile():
		return table.LinkTo(f.fd)
	case f.isPipe():
		return table.LinkToForeign(fmt.Sprintf("pipe:[%d]", stat.Ino), stat, f.special.(*pipeEnd).pipe)
	case f.isSocket():
		return table.LinkToForeign(fmt.Sprintf("socket:[%d]", stat.Ino), stat, nil)
	}
	return table.LinkToForeign("anon_inode:[simulated]", stat, nil)
}

// memoryText returns as much of a range of the process's memory as is valid.
func (p *process) memoryText(start, end uintptr) string {
	if p.exited || p.program.killed || start == end {
		return ""
	}
	text := make([]byte, end-start)
	n, _ := unix.ProcessVMReadv(p.real, []unix.Iovec{{Base: &text[0], Len: uint64(len(text))}}, []unix.RemoteIovec{{Base: start, Len: len(text)}}, 0)
	return string(text[:max(n, 0)])
}

// commandLine returns the arguments, or the title with which a server has overwritten them and their last zero.
func (p *process) commandLine() string {
	args := p.memoryText(p.argsAt, p.envAt)
	if args == "" || strings.HasSuffix(args, "\x00") {
		return args
	}
	title, _, _ := strings.Cut(p.memoryText(p.argsAt, p.envEnd), "\x00")
	return title + "\x00"
}

func (t *thread) state() string {
	switch {
	case t.process.exited:
		return "Z (zombie)"
	case t.process.stopped:
		return "T (stopped)"
	case t.waiting:
		return "S (sleeping)"
	}
	return "R (running)"
}

// statLine has fixed numbers for memory and processor time, like statusText, because the real ones vary.
func (t *thread) statLine() string {
	const tick = 10 * time.Millisecond
	p := t.process
	return fmt.Sprintf("%d (%s) %.1s %d %d %d 0 -1 0 0 0 0 0 0 0 0 0 20 0 %d 0 %d 1073741824 4096 18446744073709551615 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 %d %d %d %d 0\n",
		t.id, t.name, t.state(), p.parentID(), p.pgid, p.sid, max(len(p.threads()), 1), int64(p.uptimeAtStart/tick), p.argsAt, p.envAt, p.envAt, p.envEnd)
}

func (t *thread) statusText() string {
	p, text := t.process, new(strings.Builder)
	var ignored, caught sigSet
	for i, action := range p.actions[1:] {
		if action.handler == sigIgnore {
			ignored |= 1 << i
		} else if action.handler != sigDefault {
			caught |= 1 << i
		}
	}
	fmt.Fprintf(text, "Name:\t%s\nState:\t%s\nTgid:\t%d\nPid:\t%d\nPPid:\t%d\nTracerPid:\t0\n", t.name, t.state(), p.pid, t.id, p.parentID())
	fmt.Fprintf(text, "Uid:\t%d\t%d\t%d\t%[2]d\n", p.users[0], p.users[1], p.users[2])
	fmt.Fprintf(text, "Gid:\t%d\t%d\t%d\t%[2]d\n", p.groups[0], p.groups[1], p.groups[2])
	fmt.Fprintf(text, "Groups:\t%s \n", strings.Trim(fmt.Sprint(p.otherGroups), "[]"))
	text.WriteString(kernel.MemoryStatus)
	fmt.Fprintf(text, "Threads:\t%d\nSigBlk:\t%016x\nSigIgn:\t%016x\nSigCgt:\t%016x\n", max(len(p.threads()), 1), t.mask, ignored, caught)
	fmt.Fprintf(text, "CapInh:\t%016x\nCapPrm:\t%016x\nCapEff:\t%016x\nCapBnd:\t%016x\nCapAmb:\t%016x\n", p.inheritable, p.permitted, p.effective, p.bounding, p.ambient)
	fmt.Fprintf(text, "NoNewPrivs:\t%d\nCpus_allowed_list:\t0-3\n", bitsIf(p.noNewPrivileges, 1))
	return text.String()
}

func (p *process) limitTable() string {
	const format = "%-25s %-20s %-20s %-10s\n"
	show := func(limit uint64) string {
		if limit == unix.RLIM_INFINITY {
			return "unlimited"
		}
		return strconv.FormatUint(limit, 10)
	}
	row := func(resource int, name, unit string) string {
		return fmt.Sprintf(format, "Max "+name, show(p.limits[resource].Cur), show(p.limits[resource].Max), unit)
	}
	return fmt.Sprintf(format, "Limit", "Soft Limit", "Hard Limit", "Units") +
		row(unix.RLIMIT_FSIZE, "file size", "bytes") + row(unix.RLIMIT_STACK, "stack size", "bytes") +
		row(unix.RLIMIT_NPROC, "processes", "processes") + row(unix.RLIMIT_NOFILE, "open files", "files") +
		row(unix.RLIMIT_MEMLOCK, "locked memory", "bytes") + row(unix.RLIMIT_AS, "address space", "bytes")
}

// maps returns the text of /proc/self/maps, with only the code and the stack.
func (p *process) maps() string {
	const format = "%012x-%012x %s %08x 00:00 0 %s\n"
	lines := []string{fmt.Sprintf(format, stackTop-stackSize, stackTop, "rw-p", 0, "[stack]")}
	for _, c := range p.memory.code {
		lines = append(lines, fmt.Sprintf(format, c.start, c.end, "r-xp", c.offset, c.path))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
