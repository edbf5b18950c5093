package tracer

import (
	"cmp"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

const (
	lastCapability                = 40
	allCapabilities capabilitySet = 1<<(lastCapability+1) - 1

	// These are bits of PR_SET_SECUREBITS.
	secureNoRoot, secureNoFixup, secureKeep = 1 << 0, 1 << 2, 1 << 4
)

type capabilitySet uint64

func (s capabilitySet) has(capability uintptr) bool { return s>>capability&1 != 0 }

// capabilities are those of capabilities(7), but the threads of a process share them. They are needed only for chroot and to
// change credentials.
type capabilities struct {
	effective, permitted, inheritable, bounding, ambient capabilitySet
	secureBits                                           uint32
	noNewPrivileges                                      bool
}

// resetCapabilities gives a process the capabilities with which an executable starts.
func (a *attributes) resetCapabilities() {
	a.secureBits &^= secureKeep
	a.permitted, a.effective = a.ambient, a.ambient
	if a.secureBits&secureNoRoot == 0 && slices.Contains(a.users[:2], 0) {
		a.permitted = a.inheritable | a.bounding
	}
	if a.users[1] == 0 {
		a.effective = a.permitted
	}
}

func (p *process) changeCredentialsAtExec(file files.Stat) {
	if file.Mode&unix.S_ISUID != 0 && file.Uid != p.users[1] && !p.noNewPrivileges {
		p.kernel.Imitate("the set-user-ID bit of an executable")
	}
	p.users[2], p.groups[2] = p.users[1], p.groups[1]
	p.resetCapabilities()
}

// followUsers applies a change of the real, effective and saved user.
func (c *capabilities) followUsers(old, next [3]uint32) {
	if c.secureBits&secureNoFixup != 0 {
		return
	}
	if slices.Contains(old[:], 0) && !slices.Contains(next[:], 0) {
		c.ambient = 0
		if c.secureBits&secureKeep == 0 {
			c.permitted, c.effective = 0, 0
		}
	}
	if old[1] == 0 && next[1] != 0 {
		c.effective = 0
	} else if old[1] != 0 && next[1] == 0 {
		c.effective = c.permitted
	}
}

// capabilityHeader returns the process that a header names, and the number of 32-bit words in each set. If the version is
// unknown, it stores the preferred one and returns no words.
func (t *thread) capabilityHeader(headerAt uintptr) (p *process, words int) {
	header := load[unix.CapUserHeader](t, headerAt)
	switch header.Version {
	case unix.LINUX_CAPABILITY_VERSION_1:
		words = 1
	case unix.LINUX_CAPABILITY_VERSION_2, unix.LINUX_CAPABILITY_VERSION_3:
		words = 2
	default:
		store(t, headerAt, uint32(unix.LINUX_CAPABILITY_VERSION_3))
		return nil, 0
	}
	return t.program.thread(cmp.Or(int(header.Pid), t.id)).process, words
}

func (t *thread) sysCapget(headerAt, setsAt uintptr) result {
	p, words := t.capabilityHeader(headerAt)
	require(words > 0 || setsAt == 0, unix.EINVAL)
	sets := make([]unix.CapUserData, words)
	for i := range sets {
		shift := 32 * i
		sets[i] = unix.CapUserData{Effective: uint32(p.effective >> shift), Permitted: uint32(p.permitted >> shift), Inheritable: uint32(p.inheritable >> shift)}
	}
	store(t, setsAt, sets...)
	return 0
}

func (t *thread) sysCapset(headerAt, setsAt uintptr) result {
	p, words := t.capabilityHeader(headerAt)
	require(words > 0, unix.EINVAL)
	var effective, permitted, inheritable capabilitySet
	for i, word := range loadArray[unix.CapUserData](t, setsAt, words) {
		effective |= capabilitySet(word.Effective) << (32 * i) & allCapabilities
		permitted |= capabilitySet(word.Permitted) << (32 * i) & allCapabilities
		inheritable |= capabilitySet(word.Inheritable) << (32 * i) & allCapabilities
	}
	added := inheritable &^ p.inheritable
	require(p == t.process && permitted&^p.permitted == 0 && effective&^permitted == 0, unix.EPERM)
	require(added&^p.bounding == 0 && (added&^p.permitted == 0 || p.effective.has(unix.CAP_SETPCAP)), unix.EPERM)
	p.effective, p.permitted, p.inheritable = effective, permitted, inheritable
	p.ambient &= permitted & inheritable
	return 0
}

// controlCapabilities executes an option of prctl.
func (c *capabilities) controlCapabilities(option int, value uintptr) result {
	switch option {
	case unix.PR_SET_KEEPCAPS:
		c.secureBits = c.secureBits&^secureKeep | bitsIf(value != 0, secureKeep)
	case unix.PR_GET_KEEPCAPS:
		return result(bitsIf(c.secureBits&secureKeep != 0, 1))
	case unix.PR_SET_SECUREBITS:
		require(c.effective.has(unix.CAP_SETPCAP), unix.EPERM)
		c.secureBits = uint32(value)
	case unix.PR_GET_SECUREBITS:
		return result(c.secureBits)
	case unix.PR_CAPBSET_READ:
		require(allCapabilities.has(value), unix.EINVAL)
		return result(bitsIf(c.bounding.has(value), 1))
	case unix.PR_CAPBSET_DROP:
		require(c.effective.has(unix.CAP_SETPCAP), unix.EPERM)
		require(allCapabilities.has(value), unix.EINVAL)
		c.bounding &^= 1 << value
	case unix.PR_SET_NO_NEW_PRIVS:
		require(value == 1, unix.EINVAL)
		c.noNewPrivileges = true
	case unix.PR_GET_NO_NEW_PRIVS:
		return result(bitsIf(c.noNewPrivileges, 1))
	}
	return 0
}

// controlAmbient executes PR_CAP_AMBIENT.
func (c *capabilities) controlAmbient(operation, capability uintptr) result {
	require(allCapabilities.has(capability), unix.EINVAL)
	switch operation {
	case unix.PR_CAP_AMBIENT_IS_SET:
		return result(bitsIf(c.ambient.has(capability), 1))
	case unix.PR_CAP_AMBIENT_RAISE:
		require((c.permitted & c.inheritable).has(capability), unix.EPERM)
		c.ambient |= 1 << capability
	case unix.PR_CAP_AMBIENT_LOWER:
		c.ambient &^= 1 << capability
	case unix.PR_CAP_AMBIENT_CLEAR_ALL:
		c.ambient = 0
	default:
		return fail(unix.EINVAL)
	}
	return 0
}
