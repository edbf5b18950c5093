package tracer

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxSegments limits the System V shared memory segments of a program. Each takes a real descriptor.
const maxSegments = 128

// A segment is one of System V shared memory. It ends with its program.
type segment struct {
	id, real int
	removed  bool
	unix.SysvShmDesc
}

// updateSegments counts the mappings of each segment, and frees the removed segments that have none.
func (m *program) updateSegments() {
	m.segments = slices.DeleteFunc(m.segments, func(s *segment) bool {
		s.Nattch = 0
		for _, p := range m.processes {
			s.Nattch += uint64(xslices.Count(p.memory.shared, func(mapping sharedMapping) bool { return mapping.source == s }))
		}
		return s.removed && s.Nattch == 0 && unix.Close(s.real) == nil
	})
}

// segment returns the segment with an ID, or fails the call.
func (m *program) segment(id int) *segment {
	m.updateSegments()
	i := slices.IndexFunc(m.segments, func(s *segment) bool { return s.id == id })
	require(i >= 0, unix.EINVAL)
	return m.segments[i]
}

func (t *thread) sysShmdt(address uintptr) result {
	mapping, _ := t.process.memory.sharedAt(address)
	_, isSegment := mapping.source.(*segment)
	require(isSegment && mapping.start == address, unix.EINVAL)
	return t.sysMunmap(mapping.start, mapping.end-mapping.start)
}

func (t *thread) sysShmat(id int, address uintptr, flags int) result {
	s := t.program.segment(id)
	request := mapRequest{address: address, length: uintptr(s.Segsz), protection: unix.PROT_READ, flags: unix.MAP_SHARED, fd: t.openReal(s, s.real, true)}
	if flags&unix.SHM_RDONLY == 0 {
		request.protection |= unix.PROT_WRITE
	}
	if address != 0 {
		request.flags |= unix.MAP_FIXED_NOREPLACE
	}
	return result(t.mapReal(s, request).start)
}

func (t *thread) sysShmctl(id, command int, stateAt uintptr) result {
	switch s := t.program.segment(id); command {
	case unix.IPC_RMID:
		s.removed, s.Perm.Key = true, unix.IPC_PRIVATE
	case unix.IPC_SET:
		t.setIPCOwner(&s.Perm, stateAt)
	case unix.IPC_STAT:
		store(t, stateAt, s.SysvShmDesc)
	default:
		t.refuse(fmt.Sprint("made the system call shmctl with the command ", command))
	}
	return 0
}

func (t *thread) sysShmget(key int32, size uint64, flags int) result {
	const exclusive, hugePages = unix.IPC_CREAT | unix.IPC_EXCL, 0o4000
	m, p := t.program, t.process
	m.updateSegments()
	if i := slices.IndexFunc(m.segments, func(s *segment) bool { return s.Perm.Key == key }); i >= 0 && key != unix.IPC_PRIVATE {
		require(flags&exclusive != exclusive, unix.EEXIST)
		require(size <= m.segments[i].Segsz, unix.EINVAL)
		return result(m.segments[i].id)
	}
	require(key == unix.IPC_PRIVATE || flags&unix.IPC_CREAT != 0, unix.ENOENT)
	require(size > 0, unix.EINVAL)
	require(size <= uint64(m.config.Kernel.Memory) && flags&hugePages == 0, unix.ENOMEM)
	if len(m.segments) >= maxSegments {
		return t.lacks(fmt.Sprintf("more than %d shared memory segments", maxSegments), unix.ENOSPC)
	}
	real, err := memoryFile(int64(size))
	if err != nil {
		t.refuse(fmt.Sprintf("needed shared memory (%v)", err))
	}
	owner := p.ipcOwner(key, flags)
	m.segments = append(m.segments, &segment{id: m.newID(), real: real, SysvShmDesc: unix.SysvShmDesc{Perm: owner, Segsz: size, Cpid: int32(p.pid)}})
	return result(m.lastID)
}

// ipcOwner returns the owner of a new segment or set of semaphores.
func (p *process) ipcOwner(key int32, flags int) unix.SysvIpcPerm {
	return unix.SysvIpcPerm{Key: key, Uid: p.users[1], Gid: p.groups[1], Cuid: p.users[1], Cgid: p.groups[1], Mode: uint32(flags) & 0o777}
}

// setIPCOwner implements IPC_SET.
func (t *thread) setIPCOwner(owner *unix.SysvIpcPerm, givenAt uintptr) {
	given := load[unix.SysvIpcPerm](t, givenAt)
	owner.Uid, owner.Gid, owner.Mode = given.Uid, given.Gid, given.Mode&0o777
}
