package logwatch

import (
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Reader reads the nodes' standard error and output from the beginning, each line once. It is not
// safe for concurrent use.
type Reader struct {
	dir   Dir
	tails map[string]*tail // by path
	chunk []byte
}

// NewReader returns a reader that must be closed.
func (d Dir) NewReader() *Reader {
	return &Reader{dir: d, tails: map[string]*tail{}, chunk: make([]byte, maxLine)}
}

// Read calls visit for each line that the node has completed since the last call. Lines are cut to 64 KiB.
func (r *Reader) Read(node cluster.Node, visit func(node cluster.Node, line string)) {
	for _, name := range outputNames {
		path := r.dir.path(node, name)
		if r.tails[path] == nil {
			file, err := os.Open(path)
			if err != nil {
				continue // the node has not started, or the world keeps no logs
			}
			r.tails[path] = &tail{node: node, file: file}
		}
		for t, more := r.tails[path], true; more; {
			before := t.offset
			t.read(r.chunk, visit)
			more = t.offset < before || t.offset-before == int64(len(r.chunk)) // trimmed, or a full chunk
		}
	}
}

// Close closes the logs.
func (r *Reader) Close() {
	for _, t := range r.tails {
		_ = t.file.Close() // it was only read
	}
}
