package logwatch

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// maxNoise is how many lines may follow an exception, apart from stack traces, if it is to explain an exit.
const maxNoise = 100

const (
	causedBy        = "Caused by: "
	pythonTraceback = "Traceback (most recent call last):"
)

var (
	// jvmException matches the line that names an exception.
	jvmException = regexp.MustCompile(`[\w$]\.[\w$]*(Exception|Error)\b`)
	// ofShutdown matches the exceptions of threads whose process is already stopping.
	ofShutdown = lazy.Regexp(`Interrupt|RejectedExecution|ClosedChannel|ClosedSelector|AsynchronousClose|Cancell(ed|ation)|` +
		`Shutdown in progress|Socket (is )?closed|Event loop is closed|interpreter shutdown`)
	// ofMain matches the report of an exception that ends the program.
	ofMain = lazy.Regexp(`thread "main"|(ERROR|FATAL|SEVERE).*\[ *main\]|\[ *main\].*(ERROR|FATAL|SEVERE)|\bFATAL\b`)
)

// An exception is a stack trace of the JVM or of Python, as the indexes of its lines.
type exception struct {
	first, end int
	cause      int // the innermost "Caused by", or the last line of a traceback
	frame      int // where the cause was thrown
}

// exceptionLines returns the few lines of the exception that best explains an exit, or nil. That is
// the last one of the main thread, or else the last one that a shutdown does not cause.
func exceptionLines(lines []string) (quoted []string) {
	noise, next := 0, len(lines)
	for _, e := range slices.Backward(findExceptions(lines)) {
		noise += next - e.end
		next = e.first
		if noise > maxNoise {
			break
		}
		own := e.quote(lines)
		switch {
		case ofShutdown().MatchString(lines[e.cause]), strings.HasPrefix(own[0], "Exception ignored"):
		case slices.ContainsFunc(own, ofMain().MatchString):
			return own
		case quoted == nil:
			quoted = append(own, lastWords(lines[e.end:])...)
		}
	}
	return quoted
}

// lastWords returns the last error and the last line, in case the exception before them was harmless.
// It returns nothing if they belong to further exceptions.
func lastWords(lines []string) (words []string) {
	if others := findExceptions(lines); len(others) > 0 {
		lines = lines[others[len(others)-1].end:]
	}
	if len(lines) == 0 {
		return nil
	}
	last := len(lines) - 1
	for _, line := range lines[:last] {
		if severe.MatchString(line) {
			words = []string{line}
		}
	}
	return append(words, lines[last])
}

// quote returns the message before the exception, its first line, and its cause with one frame.
func (e exception) quote(lines []string) (quoted []string) {
	indexes := []int{e.first, e.cause, e.frame}
	if e.first > 0 && !isIndented(lines[e.first-1]) {
		indexes = append(indexes, e.first-1)
	}
	slices.Sort(indexes)
	for _, i := range slices.Compact(indexes) {
		quoted = append(quoted, Clip(lines[i], quotedBytes/4)) // so that no long line crowds out the cause
	}
	return quoted
}

func isIndented(line string) bool { return line[0] == ' ' || line[0] == '\t' }

func findExceptions(lines []string) (all []exception) {
	for i, from := 0, 0; i < len(lines); i++ {
		var e exception
		switch {
		case strings.HasSuffix(lines[i], pythonTraceback):
			e = traceback(lines, i)
		case i > from && jvmFrame.MatchString(lines[i]):
			e = stackTrace(lines, from, i)
		default:
			continue
		}
		if last := len(all) - 1; last >= 0 && strings.HasPrefix(lines[e.first], causedBy) {
			e.first, all = all[last].first, all[:last]
		}
		all = append(all, e)
		i, from = e.end-1, e.end
	}
	return all
}

func traceback(lines []string, first int) exception {
	e := exception{first: first, cause: first, frame: first}
	for e.cause+1 < len(lines) {
		e.cause++
		if !isIndented(lines[e.cause]) {
			break
		}
		if strings.HasPrefix(lines[e.cause], `  File "`) {
			e.frame = e.cause
		}
	}
	e.end = e.cause + 1
	return e
}

// stackTrace returns the exception with the given first frame. Its message may have several lines,
// which begin at from or later.
func stackTrace(lines []string, from, frame int) exception {
	e := exception{first: frame - 1, frame: frame, end: frame}
	for i := frame - 1; i >= max(from, frame-quotedLines); i-- {
		if jvmException.MatchString(lines[i]) || strings.HasPrefix(lines[i], causedBy) {
			e.first = i
			break
		}
	}
	e.cause = e.first
	for e.end < len(lines) && isIndented(lines[e.end]) {
		e.end++
	}
	return e
}
