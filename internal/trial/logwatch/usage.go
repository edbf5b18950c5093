package logwatch

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// maxUsageGap is how many lines of commands, examples and descriptions may precede a flag in a usage text.
const maxUsageGap = 60

var (
	// usageHeading matches the first line of the usage text of the common libraries for command lines.
	usageHeading = lazy.Regexp(`^((?i:usage)( of \S+)?:|NAME:$)`)
	flagHelp     = lazy.Regexp(`^\s+--?\w`)
	helpHint     = lazy.Regexp(`^(Use|Run|Try|See|For more information)\b.*-(h|help)\b`)
)

// withoutUsage removes usage texts from the lines of a log. Many programs print one before or after any error, and it
// is the same for all of them.
func withoutUsage(lines []string) (kept []string) {
	for {
		start := slices.IndexFunc(lines, usageHeading().MatchString)
		if start < 0 {
			return append(kept, lines...)
		}
		kept = append(kept, lines[:start]...)
		lines = lines[start+usageLength(lines[start:]):]
	}
}

// usageLength returns the number of lines of the usage text with which the lines begin. It ends with the help of its last
// flag, and any hint on how to get more.
func usageLength(lines []string) int {
	end := 1
	for i := 1; i < len(lines) && i <= end+maxUsageGap && !usageHeading().MatchString(lines[i]); i++ {
		if flagHelp().MatchString(lines[i]) {
			end = i + 1
		}
	}
	for end < len(lines) && (isIndented(lines[end]) || helpHint().MatchString(lines[end])) {
		end++
	}
	return end
}
