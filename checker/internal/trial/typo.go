package trial

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/typo"
)

// maxSearchedBytes is how much of each log is searched for what a pattern may have meant.
const maxSearchedBytes = 1 << 20

// likelyTypo returns a sentence on a pattern that never matched. It quotes the words in the logs that resemble the pattern, if any do.
func likelyTypo(run *history.Run, pattern string) string {
	const general = "Check the pattern for a typo."
	compiled, err := regexp.Compile(pattern)
	if err != nil || run.Dir == "" {
		return general
	}
	literal, _ := compiled.LiteralPrefix()
	for _, node := range run.Nodes() {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			text := beginningOf(filepath.Join(run.Dir, history.LogsDir, node, name))
			if compiled.MatchString(text) {
				return node + " logged such a line only at another time, or as a node that the fault does not watch."
			}
			if meant := typo.InText(strings.TrimSpace(literal), text); meant != "" {
				return fmt.Sprintf("That is probably a typo: %s logged %q.", node, sentence.OneLine(meant))
			}
		}
	}
	return general
}

// beginningOf returns "" for a file that cannot be read, which only costs a hint.
func beginningOf(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxSearchedBytes))
	return string(text)
}
