package harness

import (
	"path/filepath"
	"regexp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// DefaultLogPatterns match lines that no target may log: a Go panic, even a recovered one, a data
// race, and a segmentation fault in any language. A recovered panic is allowed if it only says that
// a client has gone, as "broken pipe" does.
var DefaultLogPatterns = []*regexp.Regexp{
	logwatch.Panic,
	regexp.MustCompile(`\bfatal error: `),
	regexp.MustCompile(`\bDATA RACE\b`),
	regexp.MustCompile(`\bSIGSEGV\b`),
}

// isAboutCrash reports whether a line matches one of the DefaultLogPatterns.
func isAboutCrash(line string) bool {
	return slices.ContainsFunc(DefaultLogPatterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
}

// logsIn returns the nodes' logs in a run directory.
func logsIn(dir string) logwatch.Dir { return logwatch.Dir(filepath.Join(dir, history.LogsDir)) }
