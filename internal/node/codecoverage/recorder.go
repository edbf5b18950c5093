package codecoverage

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// SourcesSuffix is added to the path of an executable to name a JSON object that maps its packages to their directories.
const SourcesSuffix = ".sources"

// DependenciesSuffix likewise names a file with the path of each package that is a [Package.Dependency], one in each line.
const DependenciesSuffix = ".dependencies"

// A Recorder merges the counters of the programs of one trial.
type Recorder struct{ programs []*program }

type program struct {
	executable string
	metadata   []byte
	counters   []uint32
}

// Record takes the memory of a process. Metadata has the compiler's description of each package
// that has been initialized, in that order and after its length. Counters is the linker's section of all counters.
func (r *Recorder) Record(executable string, metadata, counters []byte) {
	i := slices.IndexFunc(r.programs, func(p *program) bool { return p.executable == executable })
	if i < 0 {
		i, r.programs = len(r.programs), append(r.programs, &program{executable: executable, counters: make([]uint32, len(counters)/4)})
	}
	p := r.programs[i]
	if len(metadata) > len(p.metadata) {
		p.metadata = slices.Clone(metadata)
	}
	for i := range min(len(p.counters), len(counters)/4) {
		p.counters[i] = max(p.counters[i], binary.LittleEndian.Uint32(counters[4*i:]))
	}
}

// Counted returns the number of words that are set in the counters, which grows with each block that is reached.
func (r *Recorder) Counted() (words int) {
	for _, p := range r.programs {
		for _, word := range p.counters {
			words += int(min(word, 1))
		}
	}
	return words
}

// Profile returns what has been recorded.
func (r *Recorder) Profile() (Profile, error) {
	var all Profile
	for _, p := range r.programs {
		packages, err := p.packages()
		if err != nil {
			return all, err
		}
		eachCounter(packages, p.counters, func(_ *Package, _ *Function, b *Block, word int) { b[firstTrial] = min(p.counters[word], 1) })
		all.Add(Profile{Packages: packages}, 1)
	}
	return all, nil
}

// packages decodes the program's metadata.
func (p *program) packages() ([]Package, error) {
	packages, err := decodePackages(p.metadata)
	if err != nil {
		return nil, fmt.Errorf("read the coverage of %s: %w", path.Base(p.executable), err)
	}
	dirs := SourceDirs(p.executable)
	dependencies, _ := os.ReadFile(p.executable + DependenciesSuffix) // without it, all packages count as the user's
	for i := range packages {
		packages[i].Dir, packages[i].Dependency = dirs[packages[i].Path], slices.Contains(strings.Fields(string(dependencies)), packages[i].Path)
	}
	return packages, nil
}

// SourceDirs returns the directories of an executable's packages, by import path. It returns nil if they are unknown.
func SourceDirs(executable string) (dirs map[string]string) {
	_ = textfile.ReadJSON(executable+SourcesSuffix, &dirs) // a summary says so if it lacks the sources
	return dirs
}

// A function that has been entered has a header and a counter for each block. The header is the number of its blocks, the
// number of its package from 1, and its own index. All other words of the counters are 0.
const functionHeader = 3

// eachCounter calls visit with the blocks of the functions that have been entered, and the indexes of their counters.
func eachCounter(packages []Package, words []uint32, visit func(pkg *Package, f *Function, b *Block, word int)) {
	for at := 0; at+functionHeader <= len(words); at++ {
		count, pkg, function := int(words[at]), int(words[at+1])-1, int(words[at+2])
		if count == 0 || at+functionHeader+count > len(words) {
			continue
		}
		if 0 <= pkg && pkg < len(packages) && function < len(packages[pkg].Functions) {
			f := &packages[pkg].Functions[function]
			for i := range min(count, len(f.Blocks)) {
				visit(&packages[pkg], f, &f.Blocks[i], at+functionHeader+i)
			}
		}
		at += functionHeader + count - 1
	}
}

var errFormat = errors.New("this Go toolchain's coverage metadata has an unknown format; add -cover=false to the build flags")

// A decoder reads the metadata that Go's package internal/coverage defines. After an error it returns zeros.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) bytes(n uint32) []byte {
	if int(n) > len(d.rest) {
		d.rest, d.err = nil, errFormat
		return make([]byte, 4)
	}
	taken := d.rest[:n]
	d.rest = d.rest[n:]
	return taken
}

func (d *decoder) word() uint32 { return binary.LittleEndian.Uint32(d.bytes(4)) }

func (d *decoder) varint() uint32 {
	value, n := binary.Uvarint(d.rest)
	if n <= 0 {
		d.rest, d.err = nil, errFormat
		return 0
	}
	d.rest = d.rest[n:]
	return uint32(value)
}

func decodePackages(metadata []byte) (packages []Package, err error) {
	for all := (decoder{rest: metadata}); len(all.rest) > 0; {
		d := decoder{rest: all.bytes(all.word())}
		packages = append(packages, d.pkg())
		if all.err != nil || d.err != nil {
			return nil, errFormat
		}
	}
	return packages, nil
}

// pkg reads a header, the offsets of the functions, a table of strings, and the functions.
func (d *decoder) pkg() Package {
	_, _, pathIndex, _ := d.word(), d.word(), d.word(), d.word() // the length, name, path and module
	hash := hex.EncodeToString(d.bytes(16))
	_, _, functions := d.word(), d.word(), d.word() // padding, and the numbers of files and functions
	d.bytes(4 * functions)
	var table []string
	for n := d.varint(); n > 0 && d.err == nil; n-- {
		table = append(table, string(d.bytes(d.varint())))
	}
	text := func(i uint32) string {
		if int(i) >= len(table) {
			d.err = errFormat
			return ""
		}
		return table[i]
	}
	p := Package{Path: text(pathIndex), Hash: hash}
	for ; functions > 0 && d.err == nil; functions-- {
		blocks := d.varint()
		f := Function{Name: text(d.varint()), File: path.Base(text(d.varint()))}
		for ; blocks > 0 && d.err == nil; blocks-- {
			f.Blocks = append(f.Blocks, Block{d.varint(), d.varint(), d.varint(), d.varint(), d.varint()})
		}
		d.varint() // whether it is a literal
		p.Functions = append(p.Functions, f)
	}
	return p
}
