package logwatch

import (
	"bytes"
	"context"
	"io"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// followInterval is the time between two polls for new lines.
const followInterval = time.Millisecond

// Follow calls visit for each line that a node writes to its standard error or output, until ctx
// ends. It calls nodes before every poll, and follows a node's logs from where they end when the
// node first appears there. Lines are cut to 64 KiB. If written is not nil, it returns a number that
// grows with the logs, and they are read only when it has.
func (d Dir) Follow(ctx context.Context, nodes func() []cluster.Node, written func() int64, visit func(node cluster.Node, line string)) {
	var tails []*tail
	defer func() {
		for _, t := range tails {
			t.file.Close()
		}
	}()
	known := map[cluster.Node]bool{}
	poll := time.NewTicker(followInterval)
	defer poll.Stop()
	chunk := make([]byte, maxLine)
	var seen int64
	for more := false; ; {
		for _, node := range nodes() {
			if !known[node] {
				known[node] = true
				tails = append(tails, d.openTails(node)...)
			}
		}
		if written == nil || more || written() != seen {
			more = false
			if written != nil {
				seen = written()
			}
			for _, t := range tails {
				more = t.read(chunk, visit) || more
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
		}
	}
}

// openTails opens the node's logs at their ends. Some worlds keep no logs.
func (d Dir) openTails(node cluster.Node) (tails []*tail) {
	for _, name := range outputNames {
		file, err := os.Open(d.path(node, name))
		if err != nil {
			continue
		}
		offset, err := file.Seek(0, io.SeekEnd)
		if err != nil {
			file.Close()
			continue
		}
		tails = append(tails, &tail{node: node, file: file, offset: offset})
	}
	return tails
}

// A tail reads one log as it grows.
type tail struct {
	node    cluster.Node
	file    *os.File
	offset  int64  // the next byte to read
	partial []byte // the unfinished last line; at most maxLine bytes
}

// read visits the lines that end in the next chunk. It reads only one chunk, so that a node that
// writes quickly delays neither the other nodes' lines nor cancellation. It reports whether there may be more.
func (t *tail) read(chunk []byte, visit func(node cluster.Node, line string)) bool {
	n, _ := t.file.Read(chunk) // an error means that there is nothing to read yet
	t.offset += int64(n)
	if n == 0 && t.offset > logs.Kept {
		t.seekAfterTrim()
	}
	for part := range bytes.Lines(chunk[:n]) {
		t.partial = append(t.partial, part[:min(len(part), maxLine-len(t.partial))]...)
		if !bytes.HasSuffix(part, []byte("\n")) {
			continue
		}
		if line := string(bytes.TrimRight(t.partial, " \t\r\n")); !logs.IsMark(line, t.node) {
			visit(t.node, line)
		}
		t.partial = t.partial[:0]
	}
	return n == len(chunk) || t.offset > logs.Kept
}

// seekAfterTrim moves to the new position of the unread lines if the log has been trimmed.
func (t *tail) seekAfterTrim() {
	info, err := t.file.Stat()
	if err != nil || info.Size() >= t.offset {
		return
	}
	for t.offset > info.Size() {
		t.offset -= logs.Cut
	}
	t.offset, _ = t.file.Seek(min(max(t.offset, logs.Kept), info.Size()), io.SeekStart)
}
