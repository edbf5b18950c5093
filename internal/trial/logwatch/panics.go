package logwatch

import (
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// Panic matches a Go panic, recovered or not. A [Search] for it passes over one that only says that a client has gone.
var Panic = regexp.MustCompile(`\bpanic(:| serving) `)

// clientGone matches the errors that a handler gets once its client has gone, at the end of a panic's value.
var clientGone = lazy.Regexp(`(broken pipe|connection reset( by peer)?|connection abort(ed)?|use of closed network connection|` +
	`write tcp \S+ (i/o timeout|write: connection timed out)|context canceled|net/http: abort Handler|` +
	`client disconnected|http2: stream closed|stream ID \d+; CANCEL|transport is closing)($|[^\w :]| +(goroutine |\w+=|[^\w ]))`)

// isAboutGoneClient reports whether a panic was recovered, and says that a client has gone. The runtime
// prints one that was not recovered at the start of a line.
func isAboutGoneClient(line string) bool {
	return !strings.HasPrefix(line, "panic: ") && !strings.Contains(line, "runtime error") && clientGone().MatchString(line)
}
