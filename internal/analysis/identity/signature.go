package identity

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// The anomalies that have signatures.
const (
	crashed    = "node crashed"
	logPattern = "log pattern"
	assertion  = "assertion failed"
)

// maxMessage limits the message of a signature, in characters.
const maxMessage = 120

var (
	goPanic = lazy.Regexp(`^(panic|fatal error): (runtime error: )?`)
	// goCall matches the first line of a frame, and captures the function.
	goCall = lazy.Regexp(`^(\S+\.\S+)\([^()]*\)$`)
	// reporting matches the functions that only raise the panics of their callers.
	reporting = lazy.Regexp(`^(runtime[./]|internal/|sync\.|log[./]|go\.uber\.org/zap|github\.com/(sirupsen/logrus|rs/zerolog))|\.(Panic|Fatal)(f|ln)?$`)
	// unstable matches the parts of a function's name that change with the code around it.
	unstable = lazy.Regexp(`[(*)]|\[\.\.\.\]|\.(func|gowrap|deferwrap)\d+(\.\d+)*|-range\d+`)
	// otherCall matches a frame of the JVM or of Python, and captures the function.
	otherCall = lazy.Regexp(`^\s+(?:at (?:\S*\.)?([^.\s]+\.[^.\s]+)\(|File ".*", line \d+, in (\S+))`)
	fatal     = lazy.Regexp(`(?i)\b(fatal|panic|assert(ion)?)\b`)
	// trailer matches lines that follow a cause without adding to it.
	trailer = lazy.Regexp(`^\s|^exit status|^note: run with|^goroutine \d|^\S+\.\S+$`)
)

// OfCrash returns the ID of a crash, given how the process ended and the lines of its log that say why.
func OfCrash(status, quoted string) ID {
	id, lines := ID{Anomaly: crashed}, strings.Split(strings.TrimSpace(quoted), "\n")
	if first := slices.IndexFunc(lines, goPanic().MatchString); first >= 0 {
		message, _, _ := strings.Cut(goPanic().ReplaceAllString(lines[first], ""), " [recovered")
		id.Function, id.Message = panicking(lines[first+1:]), template(message)
		return id
	}
	for i, line := range lines {
		switch call := otherCall().FindStringSubmatch(line); {
		case call == nil:
		case call[1] != "" && i > 0:
			id.Function, id.Message = call[1], template(strings.TrimPrefix(lines[i-1], "Caused by: "))
			return id
		case i+1 < len(lines):
			id.Function, id.Message = call[2], template(lines[i+1])
			return id
		}
	}
	lines = slices.DeleteFunc(lines, trailer().MatchString)
	cause := slices.IndexFunc(lines, fatal().MatchString)
	if cause < 0 && !strings.Contains(status, "signal") { // The last line before a signal could be any.
		cause = len(lines) - 1
	}
	if cause >= 0 {
		id.Message = template(lines[cause])
	}
	id.Message = cmp.Or(id.Message, status, "no message")
	return id
}

// IsAbnormal reports whether a program has ended by a panic or a signal, instead of choosing to exit. A shell reports the
// signal of its child as a status above 128.
func IsAbnormal(status, quoted string) bool {
	const rustPanic, firstSignal, lastSignal = 101, 129, 159
	var code int
	if _, err := fmt.Sscanf(status, "exit status %d", &code); err != nil || firstSignal <= code && code <= lastSignal {
		return true
	}
	return code == rustPanic && strings.Contains(quoted, "panicked at") || slices.ContainsFunc(strings.Split(quoted, "\n"), goPanic().MatchString)
}

var invalidAccess = lazy.Regexp(`(?i)runtime error: |fatal error: concurrent map|SIGSEGV|segmentation (fault|violation)|exit status 139\b|` +
	`Null(Pointer|Reference)Exception|IndexOutOfBoundsException|'NoneType' object|index out of bounds|on a .None. value`)

// IsInvalidAccess reports whether a program's status or last words say that it has used memory or a value that it does not have.
func IsInvalidAccess(status, quoted string) bool {
	return invalidAccess().MatchString(status + "\n" + quoted)
}

// panicking returns the function of a Go stack trace that has caused the panic, or "".
func panicking(lines []string) string {
	for _, line := range lines {
		if call := goCall().FindStringSubmatch(line); call != nil && !reporting().MatchString(call[1]) {
			return unstable().ReplaceAllString(path.Base(call[1]), "")
		}
	}
	return ""
}

// OfLine returns the ID of a forbidden log line.
func OfLine(line string) ID {
	return ID{Anomaly: logPattern, Message: cmp.Or(template(line), "no message")}
}

// OfAssertion returns the ID of a failed assertion.
func OfAssertion(name string) ID {
	return ID{Anomaly: assertion, Message: strings.Join(strings.Fields(name), " ")}
}

// variable lists what differs between two lines of the same statement, with its replacement.
var variable = []struct {
	pattern     func() *regexp.Regexp
	replacement string
}{
	{lazy.Regexp(`\x1b\[[\d;]*m`), ""},
	{lazy.Regexp(`\b(time|ts|caller|source)=("[^"]*"|\S+)|[^\s\[(]+\.(go|c|cc|cpp|rs|py|java):\d+:?`), ""},
	{lazy.Regexp(`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`), "0"},
	{lazy.Regexp(`(^|[\s"'=(])\.*/[^\s"']*/`), "$1"}, // the directories of a path
	{lazy.Regexp(`'(\\.{1,5}|.)'`), "0"},             // a character of damaged data
	{lazy.Regexp(`(^|\s)"(\\.|[^"\\])*"`), " 0"},     // data that was printed with %q
	{lazy.Regexp(`[\x00-\x1f\x7f"'\\*]`), " "},       // so that an ID needs no escapes in Go or YAML
	{lazy.Regexp(`[\w-]*\d([\w.:/+µ-]*\w)?`), "N"},
	{lazy.Regexp(`\bN\b(\W+N\b)+`), "N"},
	{lazy.Regexp(`^(\W*\bN\b)+[^\w\[(]*`), ""},
}

// template returns the part of a log line that is the same each time.
func template(line string) string {
	var fields struct{ Msg, Message, Error, Err string }
	_ = json.Unmarshal([]byte(line), &fields) // Most lines are not JSON.
	if message := cmp.Or(fields.Msg, fields.Message); message != "" {
		line = strings.TrimSuffix(message+": "+cmp.Or(fields.Error, fields.Err), ": ")
	}
	for _, v := range variable {
		line = v.pattern().ReplaceAllString(line, v.replacement)
	}
	text := []rune(strings.Join(strings.Fields(line), " "))
	if len(text) > maxMessage { // A wrapped error has its cause at the end.
		return string(text[:maxMessage/2]) + "…" + string(text[len(text)-maxMessage/2:])
	}
	return string(text)
}
