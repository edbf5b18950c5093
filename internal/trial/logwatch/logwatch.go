// Package logwatch reads the logs of a trial's nodes. It follows them as they grow, searches them
// for forbidden lines, quotes them after a crash, limits their size, and saves the lines that disk
// faults remove.
//
// Package logs is the writing side, which the worlds use. It defines the marker lines that
// separate one start of a node from the next; this package never reports them as a node's output.
package logwatch

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// maxLine is the number of bytes of a line that are followed or searched.
const maxLine = 64 << 10

// dataDir is the subdirectory for log files that were copied from a node's data directory.
const dataDir = "data"

// outputNames are the files that receive a node's standard error and standard output.
var outputNames = []string{"stderr.log", "stdout.log"}

// A Dir is the directory that holds a trial's logs, in one subdirectory per node.
type Dir string

func (d Dir) path(node cluster.Node, name string) string {
	return filepath.Join(string(d), node, name)
}

// Copies returns the directory in which [Search.Node] expects the log files that were copied from
// the node's data directory.
func (d Dir) Copies(node cluster.Node) string { return d.path(node, dataDir) }

// Unmatched returns the glob patterns that match no copied file of any node.
func (d Dir) Unmatched(patterns []string) (unmatched []string) {
	return xslices.Filter(patterns, func(pattern string) bool {
		found, err := fs.Glob(os.DirFS(string(d)), "*/"+dataDir+"/"+pattern)
		return err == nil && len(found) == 0
	})
}

// Scan calls visit for each line of the node's standard error and then of its standard output,
// marker lines included. It reads at most [logs.Limit] bytes of each, and passes a line longer
// than 64 KiB in pieces. The slice is valid only during the call. A missing log is not an error.
func (d Dir) Scan(node cluster.Node, visit func(line []byte)) error {
	for _, name := range outputNames {
		if err := scanFile(d.path(node, name), visit); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func scanFile(path string, visit func(line []byte)) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	lines := bufio.NewReaderSize(io.LimitReader(file, logs.Limit), maxLine)
	for {
		line, _, err := lines.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		visit(line)
	}
}

// ReportsFullDisk reports whether the line contains the message for ENOSPC. Linux returns the same
// error when a process has too many inotify watches; such lines do not count.
func ReportsFullDisk(line string) bool {
	return strings.Contains(line, "o space left on device") && !strings.Contains(line, "inotify")
}

// Clip returns the line as valid UTF-8 of at most limit bytes.
func Clip(line string, limit int) string {
	line = strings.ToValidUTF8(line, "�")
	if len(line) > max(limit, 0) {
		line = strings.ToValidUTF8(line[:max(limit, 0)], "")
	}
	return line
}
