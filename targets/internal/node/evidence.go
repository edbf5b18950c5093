package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// evidenceTail bounds the length of a line in an evidence file, in bytes.
const evidenceTail = 4 << 10

// LineOverhead is how many bytes a Log adds to the text of a line.
const LineOverhead = len("00000000 \n")

// OpenEvidence is like OpenLog for an evidence file, and also returns its size in bytes. Disk faults
// do not reach such a file, so it reads only the end, and a restart takes no longer as the file grows.
func OpenEvidence(disk cluster.Disk, name string) (*Log, int64, error) {
	file, err := disk.Open(name, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, 0, err
	}
	l := &Log{disk: disk, name: name, file: file, limit: maxLines}
	size, err := endOfLastLine(file)
	if err == nil {
		err = l.resumeAt(size)
	}
	if err != nil {
		file.Close()
		return nil, 0, fmt.Errorf("%s: %w", name, err)
	}
	l.stop = concurrently.Start(context.Background(), l.syncNowAndThen)
	return l, size, nil
}

// endOfLastLine returns the offset after the file's last newline.
func endOfLastLine(file cluster.File) (int64, error) {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	from, err := file.Seek(max(0, size-evidenceTail), io.SeekStart)
	if err != nil {
		return 0, err
	}
	tail := make([]byte, size-from)
	_, err = io.ReadFull(file, tail)
	return from + int64(bytes.LastIndexByte(tail, '\n')+1), err
}
