package logs

import (
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// mark is a line of ours in a node's log.
func mark(node cluster.Node, title string) string {
	return fmt.Sprintf("--- %s %s, %s ---\n", node, title, time.Now().Format(time.RFC3339Nano))
}

// IsMark returns whether a line of a node's log is ours.
func IsMark(line string, node cluster.Node) bool {
	return strings.HasPrefix(line, "--- "+node+" ") && strings.HasSuffix(line, " ---")
}

// IsAnyMark is like IsMark for a log whose node is not known.
func IsAnyMark(line string) bool {
	return strings.HasPrefix(line, "--- ") && strings.HasSuffix(line, " ---")
}

// CutMark splits a line before the last place where a mark begins, or returns the whole line and "". A mark may follow an
// unfinished line of the node without a line break.
func CutMark(line string, node cluster.Node) (own, mark string) {
	at := strings.LastIndex(line, "--- "+node+" ")
	if at < 0 {
		return line, ""
	}
	return line[:at], line[at:]
}

// IsStart returns whether the mark says that the node was started.
func IsStart(mark string, node cluster.Node) bool {
	return strings.HasPrefix(mark, "--- "+node+" start ")
}

// StartedAt returns when the node was started, if the mark says that.
func StartedAt(mark string, node cluster.Node) (at time.Time, is bool) {
	title, when, _ := strings.Cut(strings.TrimSuffix(mark, " ---"), ", ")
	at, err := time.Parse(time.RFC3339Nano, when)
	return at, err == nil && IsStart(title, node)
}

// IsGap returns whether the mark says that Trim has left out what stood there.
func IsGap(mark string, node cluster.Node) bool {
	return strings.HasPrefix(mark, "--- "+node+" "+gap)
}
