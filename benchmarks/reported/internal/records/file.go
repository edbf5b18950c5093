package records

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Load returns the intact records of a file, or none if it does not exist.
func Load(path string) ([][]byte, error) {
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return Split(data), nil
}

// Replace atomically and durably replaces a file's content, and returns the file, open for appending.
func Replace(path string, data []byte) (*os.File, error) {
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return nil, err
	}
	if err := install(file, path, data); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// Rewrite makes what a file seems to hold durable, if it exists. After a failed sync, the kernel's cache may have
// pages that the disk lacks, and that no later sync writes.
func Rewrite(path string) error {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	file, err := Replace(path, data)
	if err != nil {
		return err
	}
	return file.Close()
}

func install(file *os.File, path string, data []byte) error {
	if _, err := file.Write(data); err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
