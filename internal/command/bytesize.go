package command

import (
	"errors"
	"strconv"

	"github.com/docker/go-units"
)

// A byteSize is a flag value in bytes, such as 4096, 64KiB or 1MiB.
type byteSize int

func (b *byteSize) String() string { return strconv.Itoa(int(*b)) }

func (*byteSize) Type() string { return "size" }

func (b *byteSize) Set(text string) error {
	size, err := units.RAMInBytes(text)
	if err != nil || size < 0 {
		return errors.New("must be a number of bytes, such as 4096, 64KiB or 1MiB")
	}
	*b = byteSize(size)
	return nil
}
