package kernel

import (
	"fmt"
	"iter"
	"path"
	"reflect"
	"runtime"
	"strings"
)

// maxFrames bounds a traceback.
const maxFrames = 100

// ownPrefix begins the names of the simulation's functions.
var ownPrefix = path.Dir(reflect.TypeFor[Process]().PkgPath()) + "/"

// frames returns the caller's stack, without the runtime and the simulation.
func frames() iter.Seq[runtime.Frame] {
	counters := make([]uintptr, maxFrames)
	all := runtime.CallersFrames(counters[:runtime.Callers(1, counters)])
	return func(yield func(runtime.Frame) bool) {
		for more := true; more; {
			var frame runtime.Frame
			frame, more = all.Next()
			if !strings.HasPrefix(frame.Function, "runtime.") && !strings.HasPrefix(frame.Function, ownPrefix) && !yield(frame) {
				return
			}
		}
	}
}

// traceback formats the caller's stack. Unlike debug.Stack, it has nothing that differs between runs.
func traceback() string {
	var text strings.Builder
	for frame := range frames() {
		fmt.Fprintf(&text, "%s(...)\n\t%s:%d\n", frame.Function, frame.File, frame.Line)
	}
	return text.String()
}

// culprit returns the innermost function that is not just a way to make a system call.
func culprit() string {
	for frame := range frames() {
		first, _, _ := strings.Cut(frame.Function, "/")
		first, _, _ = strings.Cut(first, ".")
		switch first {
		case "syscall", "os", "net", "internal", "io", "bufio", "fmt":
		default:
			if !strings.HasPrefix(frame.Function, "golang.org/x/sys/") && !strings.Contains(frame.Function, "._Cfunc_") {
				return fmt.Sprintf("%s (%s:%d)", path.Base(frame.Function), path.Base(frame.File), frame.Line)
			}
		}
	}
	return "an unknown function"
}
