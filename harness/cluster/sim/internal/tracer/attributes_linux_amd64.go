package tracer

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"
)

// maxDescriptors is the greatest RLIMIT_NOFILE. The initial one is lower, because some programs close every possible descriptor.
const maxDescriptors, initialDescriptors = 1 << 16, 1 << 14

// attributes are the credentials and limits of a process. Only RLIMIT_NOFILE is enforced.
type attributes struct {
	users, groups   [3]uint32 // real, effective and saved
	otherGroups     []uint32
	keepsPrivileges bool // see PR_SET_KEEPCAPS
	limits          [unix.RLIMIT_RTTIME + 1]unix.Rlimit
}

func newAttributes(uid, gid uint32) attributes {
	a := attributes{users: [3]uint32{uid, uid, uid}, groups: [3]uint32{gid, gid, gid}}
	for i := range a.limits {
		a.limits[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	a.limits[unix.RLIMIT_NOFILE] = unix.Rlimit{Cur: initialDescriptors, Max: maxDescriptors}
	a.limits[unix.RLIMIT_STACK].Cur, a.limits[unix.RLIMIT_CORE].Cur = stackSize, 0
	return a
}

func (t *thread) attributeCall(a arguments) result {
	const unchanged = math.MaxUint32
	p := t.process
	ids := &p.users
	switch t.trap {
	case unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETRESGID, unix.SYS_SETGID, unix.SYS_SETREGID, unix.SYS_SETRESGID, unix.SYS_SETFSGID:
		ids = &p.groups
	}
	switch t.trap {
	case unix.SYS_GETUID, unix.SYS_GETGID:
		return result(ids[0])
	case unix.SYS_GETEUID, unix.SYS_GETEGID, unix.SYS_SETFSUID, unix.SYS_SETFSGID:
		return result(ids[1])
	case unix.SYS_GETRESUID, unix.SYS_GETRESGID:
		for i, id := range ids {
			store(t, a[i], id)
		}
	case unix.SYS_SETUID, unix.SYS_SETGID:
		p.setIDs(ids, a[0], a[0], a[0])
	case unix.SYS_SETREUID, unix.SYS_SETREGID:
		if p.setIDs(ids, a[0], a[1]); uint32(a[0]) != unchanged {
			ids[2] = ids[1]
		}
	case unix.SYS_SETRESUID, unix.SYS_SETRESGID:
		p.setIDs(ids, a[:3]...)
	case unix.SYS_SETGROUPS:
		require(uint32(a[0]) <= 1<<16, unix.EINVAL)
		p.otherGroups = loadArray[uint32](t, a[1], a.int(0))
	case unix.SYS_GETGROUPS:
		if a.int(0) != 0 {
			require(a.int(0) >= len(p.otherGroups), unix.EINVAL)
			store(t, a[1], p.otherGroups...)
		}
		return result(len(p.otherGroups))
	case unix.SYS_GETRLIMIT:
		t.limit(p, a.int(0), 0, a[1])
	case unix.SYS_SETRLIMIT:
		t.limit(p, a.int(0), a[1], 0)
	case unix.SYS_PRLIMIT64:
		t.limit(p.find(a.int(0)), a.int(1), a[2], a[3])
	case unix.SYS_PRCTL:
		return t.prctl(a)
	case unix.SYS_ARCH_PRCTL:
		const setGS, setFS, getFS, getGS, userLimit = 0x1001, 0x1002, 0x1003, 0x1004, 1<<47 - pageSize
		base := &t.regs.Fs_base
		if require(a.int(0) >= setGS && a.int(0) <= getGS, unix.EINVAL); a.int(0) == setGS || a.int(0) == getGS {
			base = &t.regs.Gs_base
		}
		if require(a[1] < userLimit, unix.EPERM); a.int(0) >= getFS {
			store(t, a[1], *base)
		} else {
			*base = uint64(a[1])
		}
	case unix.SYS_CAPSET, unix.SYS_PERSONALITY, unix.SYS_SCHED_SETPARAM, unix.SYS_SCHED_GET_PRIORITY_MIN, unix.SYS_SCHED_GET_PRIORITY_MAX:
	default:
		return notMine
	}
	return 0
}

// setIDs sets the real, effective and saved user or group, except for those that are -1.
func (p *process) setIDs(ids *[3]uint32, values ...uintptr) {
	next := *ids
	for i, value := range values {
		if id := uint32(value); id != math.MaxUint32 {
			require(p.users[1] == 0 || p.keepsPrivileges || slices.Contains(ids[:], id), unix.EPERM)
			next[i] = id
		}
	}
	*ids = next
	p.kernel.Files().SetOwner(p.users[1], p.groups[1])
}

func (t *thread) limit(p *process, resource int, newAt, oldAt uintptr) {
	require(resource >= 0 && resource < len(p.limits), unix.EINVAL)
	old := p.limits[resource]
	if newAt != 0 {
		limit := load[unix.Rlimit](t, newAt)
		require(limit.Cur <= limit.Max, unix.EINVAL)
		p.limits[resource] = limit
	}
	store(t, oldAt, old)
}

func (t *thread) prctl(a arguments) result {
	switch p := t.process; a.int(0) {
	case unix.PR_SET_NAME:
		if t.name = shortName(t.readString(a[1], 16)); t.id == p.pid {
			p.name = t.name
		}
	case unix.PR_GET_NAME:
		t.write(a[1], append([]byte(t.name), make([]byte, 16-len(t.name))...))
	case unix.PR_SET_PDEATHSIG:
		require(a[1] <= maxSignal, unix.EINVAL)
		p.parentDeath = unix.Signal(a[1])
	case unix.PR_GET_PDEATHSIG:
		store(t, a[1], int32(p.parentDeath))
	case unix.PR_SET_CHILD_SUBREAPER:
		p.subreaper = a[1] != 0
	case unix.PR_GET_CHILD_SUBREAPER:
		store(t, a[1], bitsIf(p.subreaper, 1))
	case unix.PR_SET_KEEPCAPS:
		p.keepsPrivileges = a[1] != 0 && p.users[1] == 0
	case unix.PR_CAPBSET_READ, unix.PR_CAPBSET_DROP:
		require(a[1] <= unix.CAP_LAST_CAP, unix.EINVAL)
	case unix.PR_CAP_AMBIENT, unix.PR_SET_SECUREBITS:
	default:
		return t.execute(t.trap, arguments{a[0]})
	}
	return 0
}
