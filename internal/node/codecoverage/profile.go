// Package codecoverage records which statements of a simulated program have run.
//
// Programs are built with go build -cover. A node is usually killed before it could write its counters, so they are
// in memory that it shares with the harness. A [Recorder] collects them, and each trial writes a [Profile].
package codecoverage

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
)

// File is the name of a trial's profile in its directory of logs.
const File = "coverage.json"

// A Profile has the covered packages of one trial or of many.
type Profile struct {
	Version  int       `json:"version"`
	Packages []Package `json:"packages"`
}

// A Package is one version of a package. Upgrades give a profile several with the same path.
type Package struct {
	Path string `json:"path"`
	// Hash identifies the functions and blocks.
	Hash string `json:"hash"`
	// Dir is where the sources were at build time.
	Dir string `json:"dir,omitempty"`
	// Dependency is set for a package of another module that the user did not ask to measure.
	Dependency bool       `json:"dependency,omitempty"`
	Functions  []Function `json:"functions"`
}

// A Function includes the function literals in its body.
type Function struct {
	Name   string  `json:"name"`
	File   string  `json:"file"` // without its directory
	Blocks []Block `json:"blocks"`
	// Trials is the number of trials that ran the function. Only a [Tally] has it.
	Trials uint32 `json:"trials,omitempty"`
}

// ran reports whether any of the blocks ran.
func ran(blocks []Block) bool {
	return slices.ContainsFunc(blocks, func(b Block) bool { return b[firstTrial] != 0 })
}

// assumeTrials sets the number of trials of the functions that ran and have none.
func (p *Profile) assumeTrials(trials uint32) {
	for _, pkg := range p.Packages {
		for i, f := range pkg.Functions {
			if f.Trials == 0 && ran(f.Blocks) {
				pkg.Functions[i].Trials = trials
			}
		}
	}
}

// hasLineDirectives reports whether a generator such as goyacc has mapped the function's positions to other files. The
// compiler records only the mapped positions, usually without columns, so the function cannot be found in its Go source.
func (f Function) hasLineDirectives() bool {
	return path.Ext(f.File) != ".go" || slices.ContainsFunc(f.Blocks, func(b Block) bool { return b[startColumn] == 0 || b[endColumn] == 0 })
}

// A Block is a sequence of statements without a branch. It is an array to keep the file small.
type Block [6]uint32

// The elements of a Block.
const (
	startLine = iota
	startColumn
	endLine
	endColumn
	statements
	firstTrial // the number of the first trial that ran the block, from 1, or else 0
)

// Read returns the profile in a directory of logs.
func Read(logs string) (Profile, error) {
	var p Profile
	err := fileversion.Read(filepath.Join(logs, File), fileversion.Coverage, &p)
	return p, err
}

// Write stores the profile in a directory of logs.
func (p *Profile) Write(logs string) error {
	p.Version = fileversion.Coverage
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(logs, File), append(text, '\n'), 0o666)
}

// Add merges the profile of the trial with that number into p, which may keep its memory.
func (p *Profile) Add(other Profile, trial uint32) {
	p.merge(other, func(uint32) uint32 { return trial })
}

// merge is like Add. It converts the numbers of other's trials, and keeps the lowest for each block.
func (p *Profile) merge(other Profile, convert func(trial uint32) uint32) {
	for _, added := range other.Packages {
		i := slices.IndexFunc(p.Packages, added.hasSameBlocks)
		isNew := i < 0
		if isNew {
			i, p.Packages = len(p.Packages), append(p.Packages, added)
		}
		for j, f := range added.Functions {
			if !isNew {
				p.Packages[i].Functions[j].Trials += f.Trials
			}
			for k, b := range f.Blocks {
				if known := &p.Packages[i].Functions[j].Blocks[k]; b[firstTrial] != 0 && (isNew || known[firstTrial] == 0 || convert(b[firstTrial]) < known[firstTrial]) {
					known[firstTrial] = convert(b[firstTrial])
				}
			}
		}
	}
}

func (p Package) hasSameBlocks(other Package) bool {
	return p.Path == other.Path && p.Hash == other.Hash &&
		slices.EqualFunc(p.Functions, other.Functions, func(a, b Function) bool { return len(a.Blocks) == len(b.Blocks) })
}

// WriteText writes the profile as go test -coverprofile would.
func (p *Profile) WriteText(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, pkg := range p.Packages {
		dir := pkg.Path
		if strings.Contains(pkg.Dir, "@v") { // in the module cache, where go tool cover finds only the user's own requirements
			dir = pkg.Dir
		}
		for _, f := range pkg.Functions {
			if f.hasLineDirectives() {
				continue
			}
			for _, b := range f.Blocks {
				fmt.Fprintf(out, "%s:%d.%d,%d.%d %d %d\n", path.Join(dir, f.File), b[startLine], b[startColumn], b[endLine], b[endColumn], b[statements], min(b[firstTrial], 1))
			}
		}
	}
	return out.Flush()
}
