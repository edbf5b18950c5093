package tracer

import (
	"encoding/binary"
	"path"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

// stat returns the attributes of an open file.
func (p *process) stat(f *openFile) files.Stat {
	if f.isFile() {
		stat, _ := p.kernel.Files().Stat(f.fd, "", unix.AT_EMPTY_PATH) // it is open
		return stat
	}
	stat := unix.Stat_t{Mode: 0o600, Nlink: 1, Blksize: pageSize, Uid: p.users[1], Gid: p.groups[1]}
	switch end, isPipe := f.special.(*pipeEnd); {
	case isPipe && end.file != nil:
		return *end.file
	case isPipe:
		stat.Mode, stat.Ino = unix.S_IFIFO|0o600, end.number
	case f.isSocket():
		stat.Mode, stat.Ino = unix.S_IFSOCK|0o777, uint64(f.fd)
	}
	return files.Stat{Stat_t: stat}
}

// statPath implements fstatat.
func (p *process) statPath(dirfd int, name string, flags int) files.Stat {
	if dirfd != unix.AT_FDCWD && !path.IsAbs(name) {
		if name == "" && flags&unix.AT_EMPTY_PATH != 0 {
			return p.stat(p.file(dirfd))
		}
		dirfd = p.file(dirfd).fd
	}
	stat, err := p.kernel.Files().Stat(dirfd, name, flags)
	check(err)
	return stat
}

func (t *thread) sysStatx(dirfd int, nameAt uintptr, flags int, _ uint32, statAt uintptr) result {
	name := ""
	if nameAt != 0 || flags&unix.AT_EMPTY_PATH == 0 {
		name = t.readString(nameAt, unix.PathMax)
	}
	s := t.process.statPath(dirfd, name, flags)
	stamp := func(at unix.Timespec) unix.StatxTimestamp {
		return unix.StatxTimestamp{Sec: at.Sec, Nsec: uint32(at.Nsec)}
	}
	t.write(statAt, bytesOf(unix.Statx_t{
		Mask: unix.STATX_BASIC_STATS | unix.STATX_BTIME, Dev_major: unix.Major(s.Dev), Dev_minor: unix.Minor(s.Dev), Ino: s.Ino,
		Mode: uint16(s.Mode), Nlink: uint32(s.Nlink), Uid: s.Uid, Gid: s.Gid,
		Size: uint64(s.Size), Blocks: uint64(s.Blocks), Blksize: uint32(s.Blksize),
		Atime: stamp(s.Atim), Btime: stamp(s.Created), Ctime: stamp(s.Ctim), Mtime: stamp(s.Mtim),
	}))
	return 0
}

// sysGetdents is like getdents64, but the type is the last byte of a record instead of preceding the name.
func (t *thread) sysGetdents(fd int, recordsAt uintptr, room uint32) result {
	const lengthOffset, typeOffset = unsafe.Offsetof(unix.Dirent{}.Reclen), unsafe.Offsetof(unix.Dirent{}.Type)
	f, records := t.process.file(fd), t.program.scratch(uintptr(min(room, maxForwarded)))
	require(f.isFile(), unix.ENOTDIR)
	filled := must(t.execute(unix.SYS_GETDENTS64, arguments{uintptr(f.fd), addressOf(records), uintptr(len(records))}))
	for rest := records[:filled]; len(rest) > 0; {
		length, kind := binary.NativeEndian.Uint16(rest[lengthOffset:]), rest[typeOffset]
		copy(rest[typeOffset:], rest[typeOffset+1:length])
		rest[length-1] = kind
		rest = rest[length:]
	}
	t.write(recordsAt, records[:filled])
	return filled
}

func (t *thread) sysMemfdCreate(nameAt uintptr, flags uint32) result {
	const longestName, noExecSeal, executable = 249, 0x8, 0x10
	p, name := t.process, t.readString(nameAt, longestName+1)
	require(len(name) <= longestName && flags&^(unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING|noExecSeal|executable) == 0, unix.EINVAL)
	free := p.free(0)
	fd, err := p.kernel.Files().CreateInMemory(name)
	check(err)
	return p.add(&openFile{fd: fd, flags: unix.O_RDWR}, free, int(bitsIf(flags&unix.MFD_CLOEXEC != 0, unix.O_CLOEXEC)))
}

func (t *thread) sysChroot(nameAt uintptr) result {
	check(t.process.kernel.Files().Chroot(t.readString(nameAt, unix.PathMax), t.process.effective.has(unix.CAP_SYS_CHROOT)))
	return 0
}

func (t *thread) sysFallocate(_, mode int) result {
	if mode == unix.FALLOC_FL_COLLAPSE_RANGE {
		t.program.config.Untested(t.process.name + " collapsed a range of a file, which no simulated power loss undoes")
	}
	return t.forwardOnFile(t.arguments())
}
