package logwatch

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/lazy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// diskError matches the usual words for ENOSPC and EIO.
var diskError = lazy.Regexp(`(?i)no space left|disk (is )?full|input/output error|\bI/?O error|\b(ENOSPC|EIO|StorageFull)\b|os error (5|28)\b|short write`)

// DiskErrors counts the lines around the cause of a node's exit that report an error of its disk.
func (d Dir) DiskErrors(node cluster.Node) (count int) {
	for _, name := range outputNames {
		lines := sinceLastStart(readEnd(d.path(node, name)), node)
		cause, _ := findCause(lines)
		around := lines[max(cause-quotedLines, 0):min(cause+quotedLines, len(lines))]
		count += xslices.Count(around, diskError().MatchString)
	}
	return count
}
