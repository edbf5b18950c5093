package logwatch

import (
	"path/filepath"
	"regexp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// DefaultPatterns match lines that no target may log: a Go panic, even a recovered one, a data
// race, and a segmentation fault in any language. A recovered panic is allowed if it only says that
// a client has gone, as "broken pipe" does.
var DefaultPatterns = []*regexp.Regexp{
	Panic,
	regexp.MustCompile(`\bfatal error: `),
	regexp.MustCompile(`\bDATA RACE\b`),
	regexp.MustCompile(`\bSIGSEGV\b`),
}

// IsAboutCrash reports whether a line matches one of the DefaultLogPatterns.
func IsAboutCrash(line string) bool {
	return slices.ContainsFunc(DefaultPatterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
}

// In returns the nodes' logs in a run directory.
func In(dir string) Dir { return Dir(filepath.Join(dir, history.LogsDir)) }

// varyingWord matches a word with a digit, such as a port, a node or a time. Its group is an HTTP status.
var varyingWord = regexp.MustCompile(`(status \d+)|\w*\d[\w.]*`)

// MessageKind returns what stays the same when a message is repeated.
func MessageKind(message string) string { return varyingWord.ReplaceAllString(message, "$1") }
