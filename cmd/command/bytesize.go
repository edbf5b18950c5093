package command

import (
	"errors"
	"strconv"
	"strings"
)

// A byteSize is a flag value in bytes, such as 4096, 64KiB or 1MiB.
type byteSize int

func (b *byteSize) String() string { return strconv.Itoa(int(*b)) }

func (*byteSize) Type() string { return "size" }

func (b *byteSize) Set(text string) error {
	unit := 1
	if digits, ok := strings.CutSuffix(text, "KiB"); ok {
		text, unit = digits, 1<<10
	} else if digits, ok := strings.CutSuffix(text, "MiB"); ok {
		text, unit = digits, 1<<20
	}
	count, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return errors.New("must be a number of bytes, such as 4096, 64KiB or 1MiB")
	}
	*b = byteSize(int(count) * unit)
	return nil
}
