package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// A Disk is one directory. A file's contents are durable after Sync, and its name after SyncDir.
type Disk interface {
	ReadFile(name string) ([]byte, error)
	Create(name string) (File, error)
	Rename(from, to string) error
	SyncDir() error
}

// A File is open for sequential writes.
type File interface {
	io.WriteCloser
	Sync() error
}

type osDir string

func openDir(path string) (Disk, error) {
	path = filepath.Clean(path)
	if err := os.Mkdir(path, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	return osDir(path), osDir(filepath.Dir(path)).SyncDir()
}

func (d osDir) path(name string) string              { return filepath.Join(string(d), name) }
func (d osDir) ReadFile(name string) ([]byte, error) { return os.ReadFile(d.path(name)) }
func (d osDir) Create(name string) (File, error)     { return os.Create(d.path(name)) }
func (d osDir) Rename(from, to string) error         { return os.Rename(d.path(from), d.path(to)) }

func (d osDir) SyncDir() error {
	f, err := os.Open(string(d))
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
