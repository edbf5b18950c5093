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

func (t *thread) segmentCall(a arguments) result {
	m := t.program
	m.segments = slices.DeleteFunc(m.segments, func(s *segment) bool {
		s.Nattch = 0
		for _, p := range m.processes {
			s.Nattch += uint64(xslices.Count(p.memory.shared, func(mapping sharedMapping) bool { return mapping.source == s }))
		}
		return s.removed && s.Nattch == 0 && unix.Close(s.real) == nil
	})
	switch t.trap {
	case unix.SYS_SHMGET:
		return t.getSegment(int32(a[0]), uint64(a[1]), a.int(2))
	case unix.SYS_SHMDT:
		mapping, _ := t.process.memory.sharedAt(a[0])
		_, isSegment := mapping.source.(*segment)
		require(isSegment && mapping.start == a[0], unix.EINVAL)
		return t.munmap(mapping.start, mapping.end-mapping.start)
	}
	i := slices.IndexFunc(m.segments, func(s *segment) bool { return s.id == a.int(0) })
	require(i >= 0, unix.EINVAL)
	switch s := m.segments[i]; {
	case t.trap == unix.SYS_SHMAT:
		request := arguments{a[1], uintptr(s.Segsz), unix.PROT_READ | unix.PROT_WRITE, unix.MAP_SHARED, t.openReal(s, s.real, true)}
		if a[2]&unix.SHM_RDONLY != 0 {
			request[2] = unix.PROT_READ
		}
		if a[1] != 0 {
			request[3] |= unix.MAP_FIXED_NOREPLACE
		}
		return result(t.mapReal(s, request).start)
	case a.int(1) == unix.IPC_RMID:
		s.removed, s.Perm.Key = true, unix.IPC_PRIVATE
	case a.int(1) == unix.IPC_STAT:
		store(t, a[2], s.SysvShmDesc)
	default:
		t.refuse(fmt.Sprint("made the system call shmctl with the command ", a.int(1)))
	}
	return 0
}

func (t *thread) getSegment(key int32, size uint64, flags int) result {
	const exclusive, hugePages = unix.IPC_CREAT | unix.IPC_EXCL, 0o4000
	m, p := t.program, t.process
	if i := slices.IndexFunc(m.segments, func(s *segment) bool { return s.Perm.Key == key }); i >= 0 && key != unix.IPC_PRIVATE {
		require(flags&exclusive != exclusive, unix.EEXIST)
		require(size <= m.segments[i].Segsz, unix.EINVAL)
		return result(m.segments[i].id)
	}
	require(key == unix.IPC_PRIVATE || flags&unix.IPC_CREAT != 0, unix.ENOENT)
	require(size > 0, unix.EINVAL)
	require(size <= uint64(m.config.Kernel.Memory) && flags&hugePages == 0, unix.ENOMEM)
	require(len(m.segments) < maxSegments, unix.ENOSPC)
	real, err := memoryFile(int64(size))
	if err != nil {
		t.refuse(fmt.Sprintf("needed shared memory (%v)", err))
	}
	owner := unix.SysvIpcPerm{Key: key, Uid: p.users[1], Gid: p.groups[1], Cuid: p.users[1], Cgid: p.groups[1], Mode: uint32(flags) & 0o777}
	m.segments = append(m.segments, &segment{id: m.newID(), real: real, SysvShmDesc: unix.SysvShmDesc{Perm: owner, Segsz: size, Cpid: int32(p.pid)}})
	return result(m.lastID)
}
