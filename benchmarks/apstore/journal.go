package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
)

// A journal is a file of cells, one on each line, after its checksum.
type journal struct {
	path    string
	file    *os.File // nil at startup and after an error, until the next rewrite
	records int
}

// read returns the intact records. Anti-entropy replaces the others.
func (j *journal) read() ([]cell, error) {
	data, err := os.ReadFile(j.path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var cells []cell
	for line := range bytes.SplitSeq(data, []byte("\n")) {
		sum, record, _ := bytes.Cut(line, []byte(" "))
		var c cell
		if string(sum) == checksum(record) && json.Unmarshal(record, &c) == nil {
			cells = append(cells, c)
		}
	}
	return cells, nil
}

func checksum(record []byte) string {
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(record))
}

func writeCells(file *os.File, cells []cell, sync bool) error {
	var data []byte
	for _, c := range cells {
		record, err := json.Marshal(c)
		if err != nil {
			return err
		}
		data = fmt.Appendf(data, "%s %s\n", checksum(record), record)
	}
	_, err := file.Write(data)
	if err != nil || !sync {
		return err
	}
	return file.Sync()
}

// append makes cells durable. After an error, the journal must be rewritten.
func (j *journal) append(cells []cell) error {
	j.records += len(cells)
	sync := enabled != ackBeforeSync || j.records%32 < len(cells)
	err := writeCells(j.file, cells, sync)
	if err != nil {
		j.close()
	}
	return err
}

// rewrite atomically replaces the contents of the journal.
func (j *journal) rewrite(cells []cell) error {
	j.close()
	next, err := os.Create(j.path + ".new")
	if err != nil {
		return err
	}
	err = writeCells(next, cells, enabled != compactNoSync)
	if err == nil {
		err = renameDurably(next.Name(), j.path)
	}
	if err != nil {
		next.Close()
		return err
	}
	j.file = next
	j.records = len(cells)
	return nil
}

func (j *journal) close() {
	if j.file != nil {
		j.file.Close()
		j.file = nil
	}
}

func renameDurably(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(to))
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}
