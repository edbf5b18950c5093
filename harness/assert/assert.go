// Package assert lets a node state what must always hold, and what a good test should make
// happen sometimes. It imports only the standard library.
//
// An assertion is a line in the node's log, so a node in any language can write one:
//
//	rashomon-assert always false [commit index is monotonic] from 12 to 9
//	rashomon-assert sometimes true [snapshot installed]
//
// The words are the kind, the value of the condition, the name in brackets, and optional
// details. Anything may precede them. An always that is false is a violation. A sometimes
// that is never true appears in the report's coverage section; since the harness knows only the
// names that it has seen, log it as false at startup, or declare it in Target.Sometimes.
package assert

import (
	"fmt"
	"io"
	"strings"
	"sync"
)

// Marker is the first word of an assertion.
const Marker = "rashomon-assert"

// A Logger writes the assertions of one node. It logs only the first true and the first false
// outcome of each, so names should be constants. It is safe for concurrent use, and a nil
// Logger does nothing.
type Logger struct {
	mu     sync.Mutex
	log    io.Writer
	logged map[outcome]bool
}

type outcome struct {
	kind, name string
	holds      bool
}

// New returns a Logger that writes to the node's log: Env.Log, os.Stderr or os.Stdout.
func New(log io.Writer) *Logger { return &Logger{log: log, logged: map[outcome]bool{}} }

// Always asserts that the condition holds each time. Details are formatted as by fmt.Println.
func (l *Logger) Always(condition bool, name string, details ...any) {
	l.write(outcome{"always", name, condition}, details)
}

// Sometimes asserts that the condition holds at least once, on any node.
func (l *Logger) Sometimes(condition bool, name string) {
	l.write(outcome{"sometimes", name, condition}, nil)
}

var brackets = strings.NewReplacer("[", "(", "]", ")")

func (l *Logger) write(o outcome, details []any) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.logged[o] {
		return
	}
	line := fmt.Sprintf("%s %s %t [%s] %s", Marker, o.kind, o.holds, brackets.Replace(o.name), fmt.Sprintln(details...))
	_, err := io.WriteString(l.log, strings.Join(strings.Fields(line), " ")+"\n")
	l.logged[o] = err == nil
}
