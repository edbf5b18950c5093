package main

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

// A checkpoint is a file with the state of the last snapshot, from which a node starts without Raft's help.
// Only the bug fast-restart keeps one.
type checkpoint string

func (c checkpoint) save(data []byte) error {
	if !fastRestart.On() {
		return nil
	}
	file, err := records.Replace(string(c), data)
	if err != nil {
		return err
	}
	return file.Close()
}

func (c checkpoint) discard() {
	if fastRestart.On() {
		os.Remove(string(c))
	}
}

// load restores a state machine, and reports whether there was a checkpoint to do so.
func (c checkpoint) load(f *fsm) (loaded bool, err error) {
	if !fastRestart.On() {
		return false, nil
	}
	data, err := os.ReadFile(string(c))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, f.Restore(io.NopCloser(bytes.NewReader(data)))
}
