// Package fileversion detects JSON files that a newer version of Rashomon wrote, so that
// they are neither misread nor replaced.
package fileversion

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// The format versions that this build writes. It also reads all earlier ones.
const (
	Run = 2 // history.jsonl, nemesis.jsonl and replica logs
	// Trial is that of trial.json. Since version 5, it lists the default promises of its run.
	Trial      = 5
	Result     = 2
	Comparison = 1
	Textbook   = 1
	Probes     = 1
	Coverage   = 1
	Sites      = 1
	Seed       = 1 // the seed.json of a failure that a Go test saved

	Trace       = 1
	Explanation = 1
	Neighbours  = 1
	LogTimes    = 1
	Cause       = 1
	Fixed       = 1
)

// newest maps the name of each versioned JSON file to its current version.
var newest = map[string]int{
	"trial.json": Trial, "result.json": Result, "comparison.json": Comparison, "textbook.json": Textbook,
	"probes.json": Probes, "seed.json": Seed, "trace.json": Trace, "explanation.json": Explanation, "neighbours.json": Neighbours,
	"cause.json": Cause, "fixed.json": Fixed,
}

// maxRead limits how many bytes of a file are searched for its version.
const maxRead = 64 << 20

// ErrNewer is wrapped by the error for a newer version.
var ErrNewer = errors.New("upgrade Rashomon to use it")

// Check returns an error if text is a JSON object whose "version" is greater than current.
// It ignores the other fields, whose types may have changed, and leaves it to the caller to
// reject text that has no version.
func Check(text []byte, current int) error {
	decoder := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(text, []byte("\ufeff"))))
	if token, _ := decoder.Token(); token != json.Delim('{') {
		return nil
	}
	for decoder.More() {
		var value json.RawMessage
		key, err := decoder.Token()
		if err != nil || decoder.Decode(&value) != nil {
			return nil
		}
		var version float64
		if key == "version" && json.Unmarshal(value, &version) == nil && version > float64(current) {
			known := "version 1"
			if current > 1 {
				known = fmt.Sprintf("versions 1 to %d", current)
			}
			return fmt.Errorf("the file has format version %v; this build reads %s; %w", version, known, ErrNewer)
		}
	}
	return nil
}

// Read decodes the JSON object in a file of at most 64 MiB into value, unless its version is greater than current.
func Read(path string, current int, value any) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Size() > maxRead {
		return fmt.Errorf("%s is not a regular file of at most %d MiB", path, maxRead>>20)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err = Check(text, current); err == nil {
		err = json.Unmarshal(bytes.TrimPrefix(text, []byte("\ufeff")), value)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// CheckFile calls Check on the file at path if its name is that of a versioned file. A file
// that is missing or cannot be read is not an error.
func CheckFile(path string) error {
	current, versioned := newest[filepath.Base(path)]
	if info, err := os.Stat(path); !versioned || err != nil || !info.Mode().IsRegular() {
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxRead)) // What was read may contain the version.
	if err := Check(text, current); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// CheckDir calls CheckFile on each versioned file in dir.
func CheckDir(dir string) error {
	for _, name := range slices.Sorted(maps.Keys(newest)) {
		if err := CheckFile(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
