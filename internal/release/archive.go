package main

import (
	"archive/tar"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path"
)

// A file is a member of an archive.
type file struct {
	name   string // in the archive's directory
	source string // on disk
	mode   int64
}

// writeArchive writes a gzipped tar with the files in the directory dir, and returns its SHA-256.
// It leaves no file if it fails.
func writeArchive(name, dir string, files []file) (sum []byte, err error) {
	out, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	hash := sha256.New()
	compressed := gzip.NewWriter(io.MultiWriter(out, hash))
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		if err = addFile(archive, dir, f); err != nil {
			break
		}
	}
	if err := errors.Join(err, archive.Close(), compressed.Close(), out.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(name))
	}
	return hash.Sum(nil), nil
}

func addFile(archive *tar.Writer, dir string, f file) error {
	source, err := os.Open(f.source)
	if err != nil {
		return err
	}
	defer source.Close()
	info, err := source.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: path.Join(dir, f.name), Mode: f.mode, Size: info.Size(), ModTime: info.ModTime()}); err != nil {
		return err
	}
	_, err = io.Copy(archive, source)
	return err
}
