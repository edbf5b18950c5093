package tracer

import (
	"bytes"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A pipe holds pipeSize bytes, which F_SETPIPE_SZ can raise to maxPipeSize. Writes of up to pipeAtom bytes are not split; see pipe(7).
const pipeSize, maxPipeSize, pipeAtom = 64 << 10, 1 << 20, 4096

// A pipe may be shared by the programs of one disk, if they open it by name.
type pipe struct {
	number           uint64
	file             *files.Stat // of a named pipe, or nil
	size             int
	data             bytes.Buffer
	ends             []*pipeEnd
	opens            [2]int64 // by direction
	writes, fillings int64
}

// A pipeEnd is a pipe that is open in one direction or both.
type pipeEnd struct {
	*pipe
	program *program
	ways    [2]bool
	// missed counts, by direction, the ends that were closed before this one was opened.
	missed [2]int64
}

func (m *program) newPipe() *pipe {
	m.pipes++
	return &pipe{number: m.pipes, size: pipeSize}
}

// count returns the number of ends that are open in a direction.
func (p *pipe) count(way direction) int64 {
	return int64(xslices.Count(p.ends, func(e *pipeEnd) bool { return e.ways[way] && !e.program.killed }))
}

// open returns a new end. The flags are those of open.
func (p *pipe) open(m *program, flags int) *openFile {
	f := &openFile{fd: -1, flags: flags & (unix.O_ACCMODE | unix.O_NONBLOCK), stream: true}
	end := &pipeEnd{pipe: p, program: m}
	for _, way := range []direction{reading, writing} {
		end.ways[way], end.missed[way] = f.allows(way), p.opens[way]-p.count(way)
		if f.allows(way) {
			p.opens[way]++
		}
	}
	p.ends = slices.DeleteFunc(p.ends, func(e *pipeEnd) bool { return e.program.killed })
	for _, other := range p.ends {
		other.program.alarm.RingBy(0)
	}
	p.ends = append(p.ends, end)
	f.special = end
	return f
}

// hasMet reports whether the pipe has been open in a direction at any time since this end was opened.
func (e *pipeEnd) hasMet(way direction) bool { return e.opens[way] > e.missed[way] }

func (t *thread) sysPipe(endsAt uintptr) result { return t.sysPipe2(endsAt, 0) }

func (t *thread) sysPipe2(endsAt uintptr, flags int) result {
	if flags&unix.O_DIRECT != 0 {
		return t.lacks("a pipe with O_DIRECT", unix.EINVAL)
	}
	require(flags&^(unix.O_CLOEXEC|unix.O_NONBLOCK) == 0, unix.EINVAL)
	p, shared := t.process, t.program.newPipe()
	p.free(p.free(0) + 1)
	reader := p.add(shared.open(t.program, flags), 0, flags)
	writer := p.add(shared.open(t.program, flags|unix.O_WRONLY), 0, flags)
	store(t, endsAt, int32(reader), int32(writer))
	return 0
}

// An output is the standard output or error of a program, which appears as a pipe in /proc.
type output struct {
	program *program
	file    *openFile
}

// openPipe finishes a call of open that has found a pipe, whose state is that of files.Table.Pipe; see fifo(7).
func (t *thread) openPipe(state *any, stat files.Stat, flags int) result {
	m := t.program
	if out, ok := (*state).(output); ok {
		if out.program != m {
			return t.lacks("to open the output of another command", unix.EPERM)
		}
		return t.process.add(out.file, 0, flags)
	}
	shared, _ := (*state).(*pipe)
	if shared == nil || shared.count(reading)+shared.count(writing) == 0 {
		shared = m.newPipe()
		shared.file = &stat
		*state = shared
	}
	named, nonblocking := shared.file != nil, flags&unix.O_NONBLOCK != 0
	if named && nonblocking && flags&unix.O_ACCMODE == unix.O_WRONLY {
		require(shared.count(reading) > 0, unix.ENXIO)
	}
	f := shared.open(m, flags)
	t.usedFile = f
	f.users++
	return t.await(condition{deadline: never, signals: mayRestart, try: func() result {
		if end := f.special.(*pipeEnd); named && !nonblocking && (!end.hasMet(reading) || !end.hasMet(writing)) {
			return blocked
		}
		return t.process.add(f, 0, flags)
	}})
}

// resize implements F_SETPIPE_SZ.
func (p *pipe) resize(wanted uintptr) result {
	require(wanted <= maxPipeSize, unix.EPERM)
	size := pipeAtom
	for size < int(wanted) {
		size *= 2
	}
	require(size >= p.data.Len(), unix.EBUSY)
	p.size = size
	return result(size)
}

func (e *pipeEnd) readiness(t *thread) sockets.Readiness {
	m := t.program
	if slices.ContainsFunc(e.ends, func(other *pipeEnd) bool { return other.program != m && !other.program.killed }) {
		m.wakeBy(m.clock.now + int64(sharedCheck))
	}
	r := sockets.Readiness{Reads: e.writes, Writes: e.fillings, Unread: e.data.Len()}
	if e.ways[reading] {
		ended := e.count(writing) == 0 && (e.file == nil || e.hasMet(writing))
		r.Events = bitsIf(r.Unread > 0, unix.EPOLLIN) | bitsIf(ended, unix.EPOLLHUP)
	}
	if e.ways[writing] {
		r.Events |= bitsIf(r.Unread <= e.size-pipeAtom, unix.EPOLLOUT) | bitsIf(e.count(reading) == 0, unix.EPOLLERR)
	}
	return r
}

func (e *pipeEnd) peek(p []byte) result {
	if len(p) > 0 && e.data.Len() == 0 && e.count(writing) > 0 {
		return fail(unix.EAGAIN)
	}
	return result(copy(p, e.data.Bytes()))
}

func (e *pipeEnd) read(_ *thread, p []byte) result {
	r := e.peek(p)
	e.data.Next(int(max(r, 0)))
	return r
}

func (e *pipeEnd) write(p []byte) result {
	n := min(len(p), e.size-e.data.Len())
	if e.data.Len()+len(p) > e.size-pipeAtom {
		e.fillings++
	}
	switch {
	case len(p) == 0:
		return 0
	case e.count(reading) == 0:
		return fail(unix.EPIPE)
	case n < min(len(p), pipeAtom):
		return fail(unix.EAGAIN)
	}
	e.data.Write(p[:n])
	e.writes++
	return result(n)
}

func (e *pipeEnd) close() {
	e.ends = slices.DeleteFunc(e.ends, func(other *pipeEnd) bool { return other == e })
}
