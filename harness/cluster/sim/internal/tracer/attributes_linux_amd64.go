package tracer

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// maxDescriptors is the greatest RLIMIT_NOFILE. The initial one is lower, because some programs close every possible descriptor.
const maxDescriptors, initialDescriptors = 1 << 16, 1 << 14

// attributes are the credentials and limits of a process. Only RLIMIT_NOFILE is enforced.
type attributes struct {
	users, groups [3]uint32 // real, effective and saved
	otherGroups   []uint32
	limits        [unix.RLIMIT_RTTIME + 1]unix.Rlimit
	capabilities
}

func newAttributes(uid, gid uint32) attributes {
	a := attributes{users: [3]uint32{uid, uid, uid}, groups: [3]uint32{gid, gid, gid}}
	a.bounding = allCapabilities
	a.resetCapabilities()
	for i := range a.limits {
		a.limits[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	a.limits[unix.RLIMIT_NOFILE] = unix.Rlimit{Cur: initialDescriptors, Max: maxDescriptors}
	a.limits[unix.RLIMIT_STACK].Cur, a.limits[unix.RLIMIT_CORE].Cur = stackSize, 0
	return a
}

// unchangedID is the argument that leaves a user or group as it is.
const unchangedID = math.MaxUint32

func (t *thread) sysGetuid() result  { return result(t.process.users[0]) }
func (t *thread) sysGetgid() result  { return result(t.process.groups[0]) }
func (t *thread) sysGeteuid() result { return result(t.process.users[1]) }
func (t *thread) sysGetegid() result { return result(t.process.groups[1]) }

func (t *thread) sysGetresuid(realAt, effectiveAt, savedAt uintptr) result {
	return t.storeIDs(t.process.users, realAt, effectiveAt, savedAt)
}

func (t *thread) sysGetresgid(realAt, effectiveAt, savedAt uintptr) result {
	return t.storeIDs(t.process.groups, realAt, effectiveAt, savedAt)
}

func (t *thread) storeIDs(ids [3]uint32, addresses ...uintptr) result {
	for i, id := range ids {
		store(t, addresses[i], id)
	}
	return 0
}

func (t *thread) sysSetuid(id uint32) result { return t.process.setID(&t.process.users, id) }
func (t *thread) sysSetgid(id uint32) result { return t.process.setID(&t.process.groups, id) }

// maySet reports whether the process may take any user, or any group.
func (p *process) maySet(ids *[3]uint32) bool {
	if ids == &p.users {
		return p.effective.has(unix.CAP_SETUID)
	}
	return p.effective.has(unix.CAP_SETGID)
}

// setID sets all three IDs of a privileged process, and otherwise the effective one.
func (p *process) setID(ids *[3]uint32, id uint32) result {
	if p.maySet(ids) {
		p.setIDs(ids, id, id, id)
	} else {
		p.setIDs(ids, unchangedID, id)
	}
	return 0
}

func (t *thread) sysSetfsuid(id uint32) result { return t.setFileID(t.process.users[1], id) }
func (t *thread) sysSetfsgid(id uint32) result { return t.setFileID(t.process.groups[1], id) }

func (t *thread) setFileID(effective, id uint32) result {
	if id != effective && id != unchangedID {
		t.process.kernel.Imitate("the system call " + syscalls.Name(t.trap))
	}
	return result(effective)
}

func (t *thread) sysSchedGetPriorityMax(policy int) result {
	return 99 * t.sysSchedGetPriorityMin(policy)
}

func (t *thread) sysSchedGetPriorityMin(policy int) result {
	const fifo, roundRobin = 1, 2
	return result(bitsIf(policy == fifo || policy == roundRobin, 1))
}

func (t *thread) sysSetreuid(real, effective uint32) result {
	return t.process.setTwoIDs(&t.process.users, real, effective)
}

func (t *thread) sysSetregid(real, effective uint32) result {
	return t.process.setTwoIDs(&t.process.groups, real, effective)
}

// setTwoIDs sets the real and effective ID. A new real ID also saves the effective one.
func (p *process) setTwoIDs(ids *[3]uint32, real, effective uint32) result {
	p.setIDs(ids, real, effective)
	if real != unchangedID {
		p.setIDs(ids, unchangedID, unchangedID, ids[1])
	}
	return 0
}

func (t *thread) sysSetresuid(real, effective, saved uint32) result {
	t.process.setIDs(&t.process.users, real, effective, saved)
	return 0
}

func (t *thread) sysSetresgid(real, effective, saved uint32) result {
	t.process.setIDs(&t.process.groups, real, effective, saved)
	return 0
}

func (t *thread) sysSetgroups(count uint32, listAt uintptr) result {
	require(count <= 1<<16, unix.EINVAL)
	t.process.otherGroups = loadArray[uint32](t, listAt, int(count))
	return 0
}

func (t *thread) sysGetgroups(room int, listAt uintptr) result {
	groups := t.process.otherGroups
	if room != 0 {
		require(room >= len(groups), unix.EINVAL)
		store(t, listAt, groups...)
	}
	return result(len(groups))
}

func (t *thread) sysGetrlimit(resource int, oldAt uintptr) result {
	return t.sysPrlimit64(0, resource, 0, oldAt)
}

func (t *thread) sysSetrlimit(resource int, newAt uintptr) result {
	return t.sysPrlimit64(0, resource, newAt, 0)
}

func (t *thread) sysArchPrctl(op int, address uintptr) result {
	const setGS, setFS, getFS, getGS, userLimit = 0x1001, 0x1002, 0x1003, 0x1004, 1<<47 - pageSize
	require(op >= setGS && op <= getGS, unix.EINVAL)
	require(address < userLimit, unix.EPERM)
	switch op {
	case setGS:
		t.regs.Gs_base = uint64(address)
	case setFS:
		t.regs.Fs_base = uint64(address)
	case getFS:
		store(t, address, t.regs.Fs_base)
	case getGS:
		store(t, address, t.regs.Gs_base)
	}
	return 0
}

// setIDs sets the real, effective and saved user or group, except for those that are -1.
func (p *process) setIDs(ids *[3]uint32, values ...uint32) {
	next := *ids
	for i, id := range values {
		if id != unchangedID {
			require(p.maySet(ids) || slices.Contains(ids[:], id), unix.EPERM)
			next[i] = id
		}
	}
	if ids == &p.users {
		p.followUsers(*ids, next)
	}
	*ids = next
	p.kernel.Files().SetOwner(p.users[1], p.groups[1])
}

func (t *thread) sysPrlimit64(pid, resource int, newAt, oldAt uintptr) result {
	p := t.process.find(pid)
	require(resource >= 0 && resource < len(p.limits), unix.EINVAL)
	old := p.limits[resource]
	if newAt != 0 {
		limit := load[unix.Rlimit](t, newAt)
		require(limit.Cur <= limit.Max, unix.EINVAL)
		p.limits[resource] = limit
		p.kernel.NoteLimit(resource, &limit)
	}
	store(t, oldAt, old)
	return 0
}

func (t *thread) sysPrctl(option int, value, detail uintptr) result {
	switch p := t.process; option {
	case unix.PR_SET_NAME:
		t.setName(t.readString(value, 16))
	case unix.PR_GET_NAME:
		t.write(value, append([]byte(t.name), make([]byte, 16-len(t.name))...))
	case unix.PR_SET_PDEATHSIG:
		require(value <= maxSignal, unix.EINVAL)
		p.parentDeath = unix.Signal(value)
	case unix.PR_GET_PDEATHSIG:
		store(t, value, int32(p.parentDeath))
	case unix.PR_SET_CHILD_SUBREAPER:
		p.subreaper = value != 0
	case unix.PR_GET_CHILD_SUBREAPER:
		store(t, value, bitsIf(p.subreaper, 1))
	case unix.PR_SET_KEEPCAPS, unix.PR_GET_KEEPCAPS, unix.PR_SET_SECUREBITS, unix.PR_GET_SECUREBITS, unix.PR_CAPBSET_READ, unix.PR_CAPBSET_DROP,
		unix.PR_SET_NO_NEW_PRIVS, unix.PR_GET_NO_NEW_PRIVS:
		return p.controlCapabilities(option, value)
	case unix.PR_CAP_AMBIENT:
		return p.controlAmbient(value, detail)
	default:
		return t.execute(t.trap, arguments{uintptr(option)})
	}
	return 0
}
