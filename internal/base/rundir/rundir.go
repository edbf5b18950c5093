// Package rundir makes the directories of runs, which hold logs and data, safe to keep and to upload.
package rundir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Private is the mode of a directory that only its owner can open.
const Private = 0o700

// Make makes a directory that is private to its owner. One that already has files keeps its mode, because it may serve
// another purpose too.
func Make(dir string) error {
	if err := os.MkdirAll(filepath.Dir(filepath.Clean(dir)), 0o777); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, Private); err != nil {
		return err
	}
	opened, err := os.Open(dir)
	if err != nil {
		return err
	}
	if _, err := opened.Readdirnames(1); errors.Is(err, io.EOF) {
		_ = opened.Chmod(Private) // It may belong to another user, or to a file system without modes.
	}
	return opened.Close()
}

// unportable escapes the characters that Windows, and therefore GitHub's upload of artifacts, refuses in a name.
var unportable = strings.NewReplacer(`"`, "%22", ":", "%3A", "<", "%3C", ">", "%3E", "|", "%7C", "*", "%2A", "?", "%3F", "\r", "%0D", "\n", "%0A")

// EscapeNames renames the files below dir whose names cannot be uploaded. It percent-encodes the offending characters.
func EscapeNames(dir string) error {
	var offending []string
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && path != dir && unportable.Replace(entry.Name()) != entry.Name() {
			offending = append(offending, path)
		}
		return nil // What cannot be read cannot be uploaded either.
	})
	var failures []error
	for _, path := range slices.Backward(offending) { // A directory comes after its files.
		parent, name := filepath.Split(path)
		escaped := parent + unportable.Replace(name)
		for exists(escaped) {
			escaped += "_"
		}
		failures = append(failures, os.Rename(path, escaped))
	}
	return errors.Join(failures...)
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
