// Package load detects the format of a history and reads it, as "rashomon check" does.
//
// It reads Rashomon's run directories and history.jsonl, everything that package jepsen reads,
// Jepsen's store directories, and the text format of Plume, PolySI and AWDIT. A file may be
// compressed with gzip, and encoded in UTF-8 or UTF-16. Its name does not determine the format.
package load

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/formats/plume"
)

// A Format is a family of history files.
type Format string

// The formats that this package detects.
const (
	Rashomon Format = "rashomon" // a run directory or history.jsonl
	Jepsen   Format = "jepsen"   // EDN, JSON or a log
	Plume    Format = "plume"    // register transactions with sessions, but without real time
)

// Options control loading. The zero value detects everything and sets no limit.
type Options struct {
	// Jepsen applies to histories in Jepsen's formats.
	Jepsen jepsen.Options
	// MemoryBytes limits the estimated size of the history in memory; 0 means no limit. A larger
	// history gives an error that wraps history.ErrMemoryLimit.
	MemoryBytes uint64
	// Pack allows a large history of registers to be stored in History.Packed. For Rashomon's
	// format, only Path does that, and only if the file is not compressed.
	Pack bool
}

// A Result is a loaded history.
type Result struct {
	// Run is ready for checker.Check. For an imported history, Manifest.Workload names the model.
	Run    *history.Run
	Format Format
	// Import describes what was detected in a Jepsen history. It is nil for other formats.
	Import *jepsen.Import
}

// Path reads a run directory, a Jepsen store directory or a history file.
func Path(path string, o Options) (Result, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Result{}, missingError(path)
	}
	if err != nil {
		return Result{}, err
	}
	if info.IsDir() {
		return directory(path, o)
	}
	file, err := os.Open(path)
	if err != nil {
		return Result{}, err
	}
	defer file.Close()
	if own := (history.ReadOptions{MemoryBytes: o.MemoryBytes, Pack: o.Pack}); info.Mode().IsRegular() && own.Packs(info.Size()) && o.onlyJepsen() == nil {
		// Packing may have to read the file twice, so it cannot go through a decoder.
		start := make([]byte, 4<<10)
		if n, _ := file.ReadAt(start, 0); isRashomon(start[:n]) {
			h, err := own.ReadHistory(file)
			if err != nil {
				return Result{}, textfile.InFile(path, err)
			}
			return Result{Run: &history.Run{Manifest: history.Manifest{Target: path}, History: h}, Format: Rashomon}, nil
		}
	}
	result, err := Read(file, path, o)
	if err == nil && result.Import != nil && o.Jepsen.Model == "" {
		result.adoptTestName(path)
	}
	return result, err
}

// relaxedModels maps the eventually consistent models to the linearizable ones that have the same operations.
var relaxedModels = map[string]string{"g-set": "set", "g-counter": "counter", "pn-counter": "counter"}

// adoptTestName chooses an eventually consistent model if the file is in Maelstrom's directory
// for that workload, store/WORKLOAD/TIME. The operations alone do not show the difference.
func (r *Result) adoptTestName(path string) {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	test := filepath.Dir(filepath.Dir(path))
	if name := filepath.Base(test); err == nil && relaxedModels[name] == r.Import.Model && filepath.Base(filepath.Dir(test)) == "store" {
		r.Import.Model, r.Run.Manifest.Workload, r.Import.Why = name, name, "it is in store/"+name
	}
}

type missingError string

func (e missingError) Is(target error) bool { return target == fs.ErrNotExist }

func (e missingError) Error() string {
	return fmt.Sprintf("%s does not exist; give a run directory, such as runs/%s, or a history file, such as history.jsonl or Jepsen's history.edn", string(e), history.LatestLink)
}

// Read reads a history from a stream. The name appears in errors and as the run's target.
func Read(r io.Reader, name string, o Options) (Result, error) {
	text, err := decode(r)
	if err != nil {
		return Result{}, textfile.InFile(name, err)
	}
	result, err := parse(text, o)
	// A parser may take damaged input for a syntax error, or for the end of the history.
	if damage := text.verify(err == nil); damage != nil {
		err = damage
	}
	if errors.Is(err, errUnknownFormat) {
		return Result{}, fmt.Errorf("%s %w", name, err)
	}
	if err != nil {
		return Result{}, textfile.InFile(name, err)
	}
	result.Run.Manifest.Target = name
	return result, nil
}

var errUnknownFormat = errors.New(`is not a history in a known format; expected a history.jsonl (starting with {"rashomon":"history"), Jepsen operations as EDN, JSON or a log, or Plume's text format`)

func parse(text io.Reader, o Options) (Result, error) {
	in := bufio.NewReaderSize(text, 64<<10)
	start, err := in.Peek(in.Size())
	if err != nil && err != io.EOF {
		return Result{}, err
	}
	run := &history.Run{}
	if err := o.onlyJepsen(); err != nil && (isRashomon(start) || plume.IsHistory(start)) {
		return Result{}, err
	}
	switch {
	case isRashomon(start):
		run.History, err = history.ReadOptions{MemoryBytes: o.MemoryBytes}.ReadHistory(in)
		return Result{Run: run, Format: Rashomon}, err
	case plume.IsHistory(start):
		if initial := o.Jepsen.Initial; initial != "" && initial != "0" {
			return Result{}, fmt.Errorf("keys in Plume's format start at 0, not %.40s; omit the initial value", initial)
		}
		run.Manifest.Workload = "transactions"
		run.Manifest.Claim.Guarantees = []string{history.StrongSessionSerializable} // the strongest level without real time
		run.History, err = plume.Read(in, o.MemoryBytes)
		return Result{Run: run, Format: Plume}, err
	}
	// A log may have any amount of other text before its first operation, so the start cannot rule it out.
	recognized := jepsen.IsHistory(start)
	o.Jepsen.Pack = o.Jepsen.Pack || o.Pack
	o.Jepsen.MemoryLimit = cmp.Or(o.Jepsen.MemoryLimit, int64(min(o.MemoryBytes, math.MaxInt64)))
	made, err := jepsen.Read(in, o.Jepsen)
	if !recognized && (errors.Is(err, jepsen.ErrNoOperations) || err != nil && bytes.IndexByte(start, 0) >= 0) {
		return Result{}, errUnknownFormat
	}
	run.History, run.Events, run.Manifest.Workload = made.History, made.Events, made.Model
	if o.Jepsen.Model == "long-fork" {
		run.Manifest.Claim.Guarantees = []string{history.SnapshotIsolation} // the weakest level that forbids long forks
	}
	return Result{Run: run, Format: Jepsen, Import: &made}, err
}

// onlyJepsen returns an error if the options make sense only for Jepsen's formats.
func (o Options) onlyJepsen() error {
	if o.Jepsen.Fields == "" && o.Jepsen.Arguments == "" {
		return nil
	}
	return errors.New("--field and --arguments apply only to Jepsen's formats, and this history has fixed fields; omit them")
}

// isRashomon reports whether the first line is the header of a history.jsonl, even a damaged one.
func isRashomon(start []byte) bool {
	line, _, _ := bytes.Cut(start, []byte("\n"))
	var header struct{ Rashomon *string }
	return bytes.HasPrefix(line, []byte(`{"rashomon"`)) || json.Unmarshal(line, &header) == nil && header.Rashomon != nil
}

// storeFiles are the files of a Jepsen store directory that hold its history, the most exact first.
var storeFiles = []string{"history.edn", "history.json", "history.txt", "jepsen.log"}

// store reads the first file of a store directory, or the second if only that has the results of all polls.
func store(paths []string, o Options) (Result, error) {
	first, err := Path(paths[0], o)
	if err != nil || first.Import == nil || !first.Import.MissingPolls || len(paths) == 1 {
		return first, err
	}
	second, err := Path(paths[1], o)
	if err != nil || second.Import == nil || second.Import.MissingPolls || len(second.Run.History.Operations) != len(first.Run.History.Operations) {
		return first, nil // the first file is still usable, and its notes say what it lacks
	}
	second.Import.Notes = append(second.Import.Notes, fmt.Sprintf("Read %s, because %s lacks the results of some polls.", filepath.Base(paths[1]), filepath.Base(paths[0])))
	return second, nil
}

func directory(dir string, o Options) (Result, error) {
	if _, err := os.Stat(filepath.Join(dir, history.TrialFile)); err != nil {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return Result{}, err
		}
		var paths []string
		for _, name := range storeFiles {
			for _, entry := range entries {
				if strings.TrimSuffix(strings.ToLower(entry.Name()), ".gz") == name && !entry.IsDir() {
					paths = append(paths, filepath.Join(dir, entry.Name()))
				}
			}
		}
		if len(paths) > 0 {
			return store(paths, o)
		}
		if _, err := os.Stat(filepath.Join(dir, "test.jepsen")); err == nil {
			return Result{}, fmt.Errorf("%s contains only Jepsen's binary test.jepsen, which is not supported; export the history from Jepsen as history.edn", dir)
		}
	}
	if err := o.onlyJepsen(); err != nil {
		return Result{}, textfile.InFile(dir, err)
	}
	run, err := history.ReadOptions{MemoryBytes: o.MemoryBytes, Pack: o.Pack}.ReadRun(dir)
	if err != nil {
		return Result{}, err
	}
	return Result{Run: run, Format: Rashomon}, nil
}
