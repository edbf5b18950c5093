package tracer

import (
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

// extended returns the attributes of a path or a descriptor. Each call has three variants, whose numbers follow each other.
func (t *thread) extended(file uintptr) files.Extended {
	const ofPath, ofLink, variants = 0, 1, 3
	dirfd, name, flags := unix.AT_FDCWD, "", 0
	switch (t.trap - unix.SYS_SETXATTR) % variants {
	case ofPath:
		name = t.readString(file, unix.PathMax)
	case ofLink:
		name, flags = t.readString(file, unix.PathMax), unix.AT_SYMLINK_NOFOLLOW
	default:
		f := t.process.file(decode[int](file))
		require(f.isFile(), unix.ENOTSUP)
		dirfd, flags = f.fd, unix.AT_EMPTY_PATH
	}
	attributes, err := t.process.kernel.Files().Extended(dirfd, name, flags)
	check(err)
	return attributes
}

// attributeName fails the call for an access control list, so that tools fall back to chmod.
func (t *thread) attributeName(nameAt uintptr) string {
	name := t.readString(nameAt, unix.NAME_MAX+1)
	require(name != "" && len(name) <= unix.NAME_MAX, unix.ERANGE)
	class, _, _ := strings.Cut(name, ".")
	require(class == "user" || class == "trusted" || class == "security", unix.ENOTSUP)
	return name
}

// storeAttribute stores a text unless room is 0, and returns its length.
func (t *thread) storeAttribute(text string, address, room uintptr) result {
	if room != 0 {
		require(uintptr(len(text)) <= room, unix.ERANGE)
		t.write(address, []byte(text))
	}
	return result(len(text))
}

func (t *thread) sysSetxattr(file, nameAt, valueAt, size uintptr, flags int) result {
	const modeOnlyList = 28 // the size of an access control list that says no more than a mode
	require(size <= maxForwarded, unix.E2BIG)
	if size > modeOnlyList && strings.HasPrefix(t.readString(nameAt, unix.NAME_MAX), "system.posix_acl") {
		return t.lacks("an access control list", unix.ENOTSUP)
	}
	check(t.extended(file).Set(t.attributeName(nameAt), string(loadArray[byte](t, valueAt, int(size))), flags))
	t.program.config.Untested(t.process.name + " set extended attributes, which no simulated power loss drops")
	return 0
}

func (t *thread) sysGetxattr(file, nameAt, valueAt, room uintptr) result {
	value, err := t.extended(file).Get(t.attributeName(nameAt))
	check(err)
	return t.storeAttribute(value, valueAt, room)
}

func (t *thread) sysListxattr(file, namesAt, room uintptr) result {
	return t.storeAttribute(t.extended(file).List(), namesAt, room)
}

func (t *thread) sysRemovexattr(file, nameAt uintptr) result {
	check(t.extended(file).Remove(t.attributeName(nameAt)))
	return 0
}
