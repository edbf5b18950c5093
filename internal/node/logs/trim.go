package logs

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	// Limit bounds one log, in bytes. It may be longer for a moment, until Trim is called.
	Limit = 256 << 20
	// Kept is what Trim keeps from the log's beginning, and Cut what it leaves out behind that, perhaps several
	// times: so much earlier stands then what came later.
	Kept = Limit / 2
	Cut  = Kept - newest
	// newest is what is left at least of what came last.
	newest = 1 << 20
)

var gap = fmt.Sprintf("logged more than %d MiB; lines were removed here", Limit>>20)

// Trim leaves out the middle of a log that is longer than Limit, and returns whether it was. The log may grow
// meanwhile if who writes there appends. What comes in the microseconds before it becomes shorter may be lost.
func Trim(path string, node cluster.Node) (trimmed bool, err error) {
	info, err := os.Stat(path)
	if err != nil || info.Size() <= Limit {
		return false, err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	cut := (info.Size() - Kept - newest) / Cut * Cut
	last, err := io.Copy(io.NewOffsetWriter(file, Kept), io.NewSectionReader(file, Kept+cut, info.Size()-cut)) // and up to Kept that comes now
	if err != nil {
		return false, err
	}
	if _, err := file.WriteAt([]byte("\n"+mark(node, gap)), Kept); err != nil {
		return false, err
	}
	return true, file.Truncate(Kept + last)
}
