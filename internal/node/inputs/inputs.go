// Package inputs records what a simulated run has taken from its machine: files, images, environment variables and the
// processor. A seed repeats only while those stay the same, so a replay compares them.
package inputs

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// File is the name of the record in a run's directory of logs.
const File = "inputs.json"

const version = 1

type record struct {
	Version int `json:"version"`
	// Inputs has a checksum for each input, by a name such as "/usr/bin/redis-server", "image redis:7" or "$PATH".
	Inputs map[string]string `json:"inputs"`
}

// A Recorder collects the inputs of one run. The zero value is empty.
type Recorder struct {
	files  []string
	values [][2]string
}

// AddFile records a real file, which Write reads.
func (r *Recorder) AddFile(path string) { r.files = append(r.files, path) }

// AddValue records another input. Only a checksum of the value is stored.
func (r *Recorder) AddValue(name, value string) {
	if pair := [2]string{name, value}; !slices.Contains(r.values, pair) {
		r.values = append(r.values, pair)
	}
}

// Write stores the inputs in a directory of logs, if there are any.
func (r *Recorder) Write(logs string) error {
	if len(r.files)+len(r.values) == 0 {
		return nil
	}
	all := record{version, map[string]string{}}
	for _, pair := range r.values {
		all.Inputs[pair[0]] = checksum(strings.NewReader(pair[1]))
	}
	for _, path := range slices.Compact(slices.Sorted(slices.Values(r.files))) {
		if file, err := os.Open(path); err == nil {
			all.Inputs[path] = checksum(file)
			_ = file.Close() // It was only read.
		}
	}
	text, err := json.MarshalIndent(all, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(logs, File), append(text, '\n'), 0o666)
}

// checksum uses CRC-32C, because each trial reads a whole Java runtime, for example.
func checksum(contents io.Reader) string {
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	size, _ := io.Copy(sum, contents) // A file that cannot be read counts as cut off there.
	return fmt.Sprintf("%d:%x", size, sum.Sum32())
}

// Changes returns a sentence that names the inputs which two runs share and which differ, or "" if there are none.
// Its arguments are their directories of logs.
func Changes(recorded, replayed string) string {
	const most = 3
	before, after := read(recorded), read(replayed)
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(name string) bool {
		sum, shared := after[name]
		return !shared || sum == before[name]
	})
	verb := "have"
	switch {
	case len(changed) == 0:
		return ""
	case len(changed) == 1:
		verb = "has"
	case len(changed) > most:
		changed = append(changed[:most:most], plural.Count(len(changed)-most, "more input"))
	}
	return fmt.Sprintf("%s %s changed since the run was recorded", plural.And(changed), verb)
}

// read returns nil if a run has no record of this version.
func read(logs string) map[string]string {
	var all record
	text, _ := os.ReadFile(filepath.Join(logs, File))
	if json.Unmarshal(text, &all) != nil || all.Version != version {
		return nil
	}
	return all.Inputs
}
