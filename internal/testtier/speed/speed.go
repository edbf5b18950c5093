// Package speed reduces the processor time of tests that run many small trials or start the command often.
package speed

import (
	"os"
	"runtime/debug"
	"slices"
	"strings"
)

// NoProcessList keeps testcontainers from listing all processes of the machine whenever a program that links it starts.
const NoProcessList = "HOST_PROC=/dev/null"

// Up is called from TestMain. Small heaps are collected so often that this takes a quarter of such tests' time.
// Benchmarks keep the default, because they measure what users get.
func Up() {
	isBench := func(arg string) bool { return strings.HasPrefix(arg, "-test.bench") }
	if os.Getenv("GOGC") != "" || slices.ContainsFunc(os.Args, isBench) {
		return
	}
	debug.SetGCPercent(600)
	name, value, _ := strings.Cut(NoProcessList, "=")
	_ = os.Setenv(name, value) // the name is valid
}
