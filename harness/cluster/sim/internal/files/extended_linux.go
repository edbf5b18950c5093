package files

import (
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An attribute is an extended one; see xattr(7).
type attribute struct{ name, value string }

// Extended gives access to the extended attributes of a file. They must fit in a block, as in ext4, and are durable at once.
type Extended struct{ node *inode }

// Extended returns the extended attributes of a file. The flags are those of fstatat.
func (t *Table) Extended(dirfd int, name string, flags int) (Extended, error) {
	n, err := t.find(dirfd, name, flags)
	return Extended{n}, err
}

// Get returns the value of an attribute.
func (e Extended) Get(name string) (string, error) {
	for _, a := range e.node.attributes {
		if a.name == name {
			return a.value, nil
		}
	}
	return "", unix.ENODATA
}

// List returns the names, each of which ends with a zero byte.
func (e Extended) List() (names string) {
	for _, a := range e.node.attributes {
		names += a.name + "\x00"
	}
	return names
}

// Set implements setxattr.
func (e Extended) Set(name, value string, flags int) error {
	_, missing := e.Get(name)
	switch {
	case flags&^(unix.XATTR_CREATE|unix.XATTR_REPLACE) != 0:
		return unix.EINVAL
	case strings.HasPrefix(name, "user.") && e.node.backing == nil && !e.node.isDir():
		return unix.EPERM
	case missing == nil && flags&unix.XATTR_CREATE != 0:
		return unix.EEXIST
	case missing != nil && flags&unix.XATTR_REPLACE != 0:
		return missing
	}
	return e.replace(name, attribute{name, value})
}

// Remove implements removexattr.
func (e Extended) Remove(name string) error {
	if _, err := e.Get(name); err != nil {
		return err
	}
	return e.replace(name)
}

func (e Extended) replace(name string, by ...attribute) error {
	all := append(xslices.Filter(e.node.attributes, func(a attribute) bool { return a.name != name }), by...)
	size := xslices.Sum(all, func(a attribute) int { return len(a.name) + len(a.value) })
	if size > blockSize {
		return unix.ENOSPC
	}
	if err := e.node.beginChange(); err != nil {
		return err
	}
	e.node.attributes = all
	return nil
}
