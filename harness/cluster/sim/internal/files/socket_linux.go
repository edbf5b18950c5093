package files

import "golang.org/x/sys/unix"

// CreateSocket creates the file of a Unix domain socket, and returns a value that identifies it.
func (t *Table) CreateSocket(path string) (file any, err error) {
	if err := t.create(unix.AT_FDCWD, path, unix.S_IFSOCK|0o777&^t.umask, ""); err != nil {
		return nil, err
	}
	return t.FindSocket(path)
}

// FindSocket returns the value that identifies the file at a path.
func (t *Table) FindSocket(path string) (file any, err error) {
	return t.find(unix.AT_FDCWD, path, 0)
}

// Owner returns the user and group of the process, which own the files that it creates.
func (t *Table) Owner() (uid, gid uint32) { return t.uid, t.gid }
