// Package testflags passes the command line of a running test on to other processes of its binary,
// so that they build the same trial.
package testflags

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// Own returns the arguments of the running test that can affect what it tests: its own flags,
// -test.short, and the arguments after the flags. It returns nil if this process is not a test.
func Own() []string {
	if !testing.Testing() {
		return nil
	}
	return filter(os.Args[1:], flag.CommandLine)
}

// filter returns the arguments without the flags that the set does not define, and without those of
// package testing except -test.short. Each flag becomes one word. The values are taken from the
// arguments, because a flag may be repeated, and not every flag.Value can print itself.
func filter(arguments []string, set *flag.FlagSet) (kept []string) {
	for len(arguments) > 0 && len(arguments[0]) > 1 && arguments[0][0] == '-' && arguments[0] != "--" {
		word := arguments[0]
		arguments = arguments[1:]
		name, _, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		defined := set.Lookup(name)
		if defined == nil {
			continue
		}
		boolean, ok := defined.Value.(interface{ IsBoolFlag() bool })
		if !hasValue && (!ok || !boolean.IsBoolFlag()) && len(arguments) > 0 {
			word, arguments = word+"="+arguments[0], arguments[1:]
		}
		if !strings.HasPrefix(name, "test.") || name == "test.short" {
			kept = append(kept, word)
		}
	}
	return append(kept, arguments...)
}

// GoTest returns the words that end a go test command, to give the test these arguments.
func GoTest(arguments []string) []string {
	if len(arguments) == 0 {
		return nil
	}
	return slices.Concat([]string{"-args"}, arguments)
}

// variable carries the arguments, in JSON, to a process whose command line is used for something else.
const variable = "RASHOMON_TEST_FLAGS"

// Environ returns the environment variables, if any, from which [Adopt] takes this test's arguments.
func Environ() []string {
	arguments := Own()
	if len(arguments) == 0 {
		return nil
	}
	encoded, _ := json.Marshal(arguments) // it has only strings
	return []string{variable + "=" + string(encoded)}
}

// Adopt sets those flags of the test that started this process that are defined so far.
func Adopt() error {
	encoded := os.Getenv(variable)
	if encoded == "" || !testing.Testing() {
		return nil
	}
	var arguments []string
	if err := json.Unmarshal([]byte(encoded), &arguments); err != nil {
		return fmt.Errorf("invalid %s: %w", variable, err)
	}
	return flag.CommandLine.Parse(filter(arguments, flag.CommandLine))
}
