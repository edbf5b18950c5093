package lossy

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Spoil flips a bit of one of the files or takes its tail away, whatever the harm says, and the
// disk has it so. Each byte is as likely to be hit, so a file is the more likely the longer it is.
// That there is nothing to spoil is an error if the harm names a part of the files' paths.
func Spoil(files []*Content, harm cluster.Harm) error {
	return spoil(files, harm, rand.New(globalSource{}))
}

// globalSource is the source of the top-level functions of package rand.
type globalSource struct{}

func (globalSource) Uint64() uint64 { return rand.Uint64() }

func spoil(files []*Content, harm cluster.Harm, random *rand.Rand) error {
	ends, total := make([]int64, len(files)), int64(0)
	for i, c := range files {
		end, err := c.Written()
		if err != nil {
			return err
		}
		ends[i] = end
		total += end
	}
	kind, part := harm.Files()
	switch {
	case total == 0 && part != "":
		return fmt.Errorf("no non-empty file has %s in its path", part)
	case total == 0:
		return nil
	}
	at, i := random.Int64N(total), 0
	for ; at >= ends[i]; i++ {
		at -= ends[i]
	}
	defer files[i].Sync()
	if kind == cluster.Truncated {
		tail := math.Pow(float64(ends[i]), random.Float64()) // of any order of magnitude
		return files[i].cut(ends[i] - int64(tail))
	}
	return files[i].flip(at, random)
}

// cut shortens the file as a fault, not as a write by the node.
func (c *Content) cut(length int64) error {
	c.meter.Add(worlds.DiskActivity{BytesDropped: c.length - length})
	c.length, c.synced = length, min(c.synced, length)
	c.layout.free(spanOf(blocksIn(length)*block, End))
	return c.store.Truncate(length)
}

// flip has a bit of that byte be wrong.
func (c *Content) flip(at int64, random *rand.Rand) error {
	one := make([]byte, 1)
	if _, err := c.store.ReadAt(one, at); err != nil {
		return err
	}
	one[0] ^= 1 << random.IntN(8)
	c.meter.Add(worlds.DiskActivity{BitsFlipped: 1})
	_, err := c.store.WriteAt(one, at)
	return err
}

// Written returns the length without the zeros at the end, such as the preallocated part of a log.
func (c *Content) Written() (int64, error) {
	buffer := make([]byte, min(c.extent(), bulk))
	for end := c.extent(); end > 0; {
		from := max(0, end-int64(len(buffer)))
		part := buffer[:end-from]
		if _, err := c.store.ReadAt(part, from); err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		if part = trimZeros(part); len(part) > 0 {
			return from + int64(len(part)), nil
		}
		end = from
	}
	return 0, nil
}
