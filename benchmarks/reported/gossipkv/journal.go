package main

import (
	"encoding/json"
	"os"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

// A journal is a file of entries, of which later ones replace earlier ones.
type journal struct {
	path string
	file *os.File
}

func (j *journal) load() []entry {
	all, err := records.Load(j.path)
	check(err)
	entries := make([]entry, len(all))
	for i, record := range all {
		check(json.Unmarshal(record, &entries[i]))
	}
	return entries
}

func (j *journal) append(entries []entry) {
	if len(entries) == 0 {
		return
	}
	_, err := j.file.Write(frame(entries))
	check(err)
	check(j.file.Sync())
}

func (j *journal) rewrite(entries []entry) {
	file, err := records.Replace(j.path, frame(entries))
	check(err)
	if j.file != nil {
		check(j.file.Close())
	}
	j.file = file
}

func frame(entries []entry) []byte {
	var data []byte
	for _, e := range entries {
		record, err := json.Marshal(e)
		check(err)
		data = records.Append(data, record)
	}
	return data
}
