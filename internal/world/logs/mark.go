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

// StartedAt returns when the node was started, if the mark says that.
func StartedAt(mark string, node cluster.Node) (at time.Time, is bool) {
	title, when, _ := strings.Cut(strings.TrimSuffix(mark, " ---"), ", ")
	at, err := time.Parse(time.RFC3339Nano, when)
	return at, err == nil && strings.HasPrefix(title, "--- "+node+" start ")
}

// IsGap returns whether the mark says that Trim has left out what stood there.
func IsGap(mark string, node cluster.Node) bool {
	return strings.HasPrefix(mark, "--- "+node+" "+gap)
}
