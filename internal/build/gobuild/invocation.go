package gobuild

import "os"

// Inherited returns the directory of the [Invocation] if this process is a worker, and otherwise "".
func Inherited() string { return os.Getenv(invocationVariable) }

// Invocation returns the directory that this process shares with its parent and its workers, in which
// they record other things that they build only once. Like [Executable], it keeps go test from caching
// the result of the running test.
func Invocation() (string, error) {
	disableTestCache()
	return SharedDir()
}
