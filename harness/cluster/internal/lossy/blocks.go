package lossy

import (
	"cmp"
	"slices"
)

// block is the size of a block of the file system, and of a page of the kernel's cache.
const block = 4096

// blocksIn returns the number of blocks that hold length bytes.
func blocksIn(length int64) int64 { return length/block + min(length%block, 1) }

// A span is the blocks from start up to end.
type span struct{ start, end int64 }

// spanOf returns the blocks that a range of bytes touches.
func spanOf(from, to int64) span { return span{from / block, blocksIn(to)} }

// A blockSet is a sorted list of spans that do not touch each other.
type blockSet []span

// search returns the index of the first span that ends after the given block.
func (s blockSet) search(number int64) int {
	i, _ := slices.BinarySearchFunc(s, number+1, func(x span, end int64) int { return cmp.Compare(x.end, end) })
	return i
}

func (s blockSet) has(number int64) bool {
	i := s.search(number)
	return i < len(s) && s[i].start <= number
}

// within returns the parts of the set that are in a span.
func (s blockSet) within(x span) (parts blockSet) {
	for i := s.search(x.start); x.start < x.end && i < len(s) && s[i].start < x.end; i++ {
		parts = append(parts, span{max(s[i].start, x.start), min(s[i].end, x.end)})
	}
	return parts
}

// gaps returns the parts of a span that are not in the set.
func (s blockSet) gaps(x span) (parts blockSet) {
	for _, part := range append(s.within(x), span{x.end, x.end}) {
		if x.start < part.start {
			parts = append(parts, span{x.start, part.start})
		}
		x.start = part.end
	}
	return parts
}

func (s blockSet) count() (blocks int64) {
	for _, x := range s {
		blocks += x.end - x.start
	}
	return blocks
}

func (s *blockSet) add(x span) {
	if x.start >= x.end {
		return
	}
	first := s.search(x.start - 1)
	last := first
	for ; last < len(*s) && (*s)[last].start <= x.end; last++ {
		x = span{min(x.start, (*s)[last].start), max(x.end, (*s)[last].end)}
	}
	*s = slices.Replace(*s, first, last, x)
}

func (s *blockSet) remove(x span) {
	parts := s.within(x)
	if len(parts) == 0 {
		return
	}
	first := s.search(x.start)
	last := first + len(parts)
	rest := []span{{(*s)[first].start, x.start}, {x.end, (*s)[last-1].end}}
	*s = slices.Replace(*s, first, last, slices.DeleteFunc(rest, func(x span) bool { return x.start >= x.end })...)
}

// A layout says which blocks of a file take up space.
type layout struct {
	allocated blockSet // the others are holes
	written   blockSet // the other allocated blocks were reserved by fallocate
}

// denseLayout returns the layout of a file that was written from start to end.
func denseLayout(length int64) (l layout) {
	l.write(spanOf(0, length))
	return l
}

func (l *layout) isDense(length int64) bool {
	dense := denseLayout(length).written
	return slices.Equal(l.allocated, dense) && slices.Equal(l.written, dense)
}

func (l *layout) write(x span) {
	l.allocated.add(x)
	l.written.add(x)
}

// free turns a span into a hole, and returns the number of blocks that this frees.
func (l *layout) free(x span) int64 {
	freed := l.allocated.within(x).count()
	l.allocated.remove(x)
	l.written.remove(x)
	return freed
}
