package codecoverage

import (
	"bufio"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io/fs"
	"math"
	"math/bits"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// NumSlots is the number of intervals into which a [Timeline] divides a run. The last one has no end.
const NumSlots = 256

// Slots is a set of those intervals.
type Slots [NumSlots / 64]uint64

// Add adds a slot, which must not be negative.
func (s *Slots) Add(slot int) {
	slot = min(slot, NumSlots-1)
	s[slot/64] |= 1 << (slot % 64)
}

// Next returns the first slot of the set that is not before the given one, or NumSlots.
func (s *Slots) Next(from int) int {
	for from = max(from, 0); from < NumSlots; from += 64 - from%64 {
		if rest := s[from/64] >> (from % 64); rest != 0 {
			return from + bits.TrailingZeros64(rest)
		}
	}
	return NumSlots
}

// Last returns the last slot of the set that is not after the given one, or -1.
func (s *Slots) Last(upTo int) int {
	for upTo = min(upTo, NumSlots-1); upTo >= 0 && s[upTo/64]&(1<<(upTo%64)) == 0; {
		upTo--
	}
	return upTo
}

// AddAll adds the slots of another set.
func (s *Slots) AddAll(other Slots) {
	for i := range s {
		s[i] |= other[i]
	}
}

// Count returns the number of slots in the set.
func (s *Slots) Count() (count int) {
	return xslices.Sum(s[:], bits.OnesCount64)
}

// Until returns the slots of the set up to and including the given one.
func (s *Slots) Until(last int) (until Slots) {
	for i, word := range s {
		until[i] = word &^ (math.MaxUint64 << max(last+1-64*i, 0))
	}
	return until
}

// A Timeline records when each node runs each block.
type Timeline struct{ programs []*timedProgram }

type timedProgram struct {
	program
	node  string
	slots []Slots // for each word of the counters
}

// Take adds the blocks that a process has run to a slot, and clears their counters. The other arguments
// are those of [Recorder.Record].
func (t *Timeline) Take(node string, slot int, executable string, metadata, counters []byte) {
	i := slices.IndexFunc(t.programs, func(p *timedProgram) bool { return p.node == node && p.executable == executable })
	if words := len(counters) / 4; i < 0 {
		i, t.programs = len(t.programs), append(t.programs, &timedProgram{program{executable: executable, counters: make([]uint32, words)}, node, make([]Slots, words)})
	}
	p := t.programs[i]
	if len(metadata) > len(p.metadata) {
		p.metadata = slices.Clone(metadata)
	}
	word := func(i int) uint32 { return binary.LittleEndian.Uint32(counters[4*i:]) }
	for at := 0; at+functionHeader <= len(p.counters); at++ {
		count := int(word(at))
		if count == 0 || at+functionHeader+count > len(p.counters) {
			continue
		}
		for i := at; i < at+functionHeader; i++ {
			p.counters[i] = word(i)
		}
		for i := at + functionHeader; i < at+functionHeader+count; i++ {
			if word(i) != 0 {
				p.slots[i].Add(slot)
			}
		}
		clear(counters[4*(at+functionHeader):][:4*count])
		at += functionHeader + count - 1
	}
}

// A Place is the start of a block.
type Place struct {
	Package, Dir, File, Function string
	Line, Column                 uint32
}

// An Execution says when a node ran a block.
type Execution struct {
	Place
	Node  string
	Slots Slots
}

// timelineFile passes the executions from a worker to its parent. It is never kept.
const timelineFile = "timeline.gob"

// Write stores the executions in a directory.
func (t *Timeline) Write(dir string) error {
	var all []Execution
	for _, p := range t.programs {
		packages, err := p.packages()
		if err != nil {
			return err
		}
		eachCounter(packages, p.counters, func(pkg *Package, f *Function, b *Block, word int) {
			if p.slots[word] != (Slots{}) && b[statements] > 0 {
				all = append(all, Execution{Place{pkg.Path, pkg.Dir, f.File, f.Name, b[startLine], b[startColumn]}, p.node, p.slots[word]})
			}
		})
	}
	file, err := os.Create(filepath.Join(dir, timelineFile))
	if err != nil {
		return err
	}
	return errors.Join(gob.NewEncoder(file).Encode(all), file.Close())
}

// ReadTimeline returns what [Timeline.Write] has stored in a directory, if anything.
func ReadTimeline(dir string) (all []Execution, err error) {
	file, err := os.Open(filepath.Join(dir, timelineFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	err = gob.NewDecoder(bufio.NewReader(file)).Decode(&all)
	return all, errors.Join(err, file.Close())
}
