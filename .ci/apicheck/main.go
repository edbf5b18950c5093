// Apicheck checks that a module is still compatible with its released Go API.
//
// Usage:
//
//	apicheck MODULE_DIR RELEASE_DIR...
//	apicheck -record MODULE_DIR RELEASE_DIR
//
// A release directory holds api.txt, the exported declarations of the release, and
// examples.txtar, its examples. Apicheck compares the declarations with the module's by
// apidiff, and type-checks the examples against the module. It prints each incompatible
// change and exits with status 1 if there is one.
//
// With -record, it creates a release directory from the module as it is now.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
)

// Files in a release directory.
const (
	apiFile      = "api.txt"
	examplesFile = "examples.txtar"
)

func main() {
	recording := flag.Bool("record", false, "create the release directory instead of checking against it")
	flag.Parse()
	if flag.NArg() < 2 || *recording && flag.NArg() > 2 {
		fmt.Fprintln(os.Stderr, "usage: apicheck MODULE_DIR RELEASE_DIR...\n       apicheck -record MODULE_DIR RELEASE_DIR")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), flag.Args()[1:], *recording); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(dir string, releases []string, recording bool) error {
	m, err := load(dir)
	if err != nil {
		return err
	}
	if recording {
		return record(m, releases[0])
	}
	var all []error
	for _, release := range releases {
		problems, err := check(m, release)
		all = append(all, err)
		for _, problem := range problems {
			all = append(all, fmt.Errorf("incompatible with %s: %s", filepath.Base(release), problem))
		}
	}
	return errors.Join(all...)
}

// record creates a release directory. It does not replace an existing one.
func record(m *module, release string) error {
	examples, err := collectExamples(m.dir)
	if err != nil {
		return err
	}
	if err := os.Mkdir(release, 0o777); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(release, apiFile), declarations(m), 0o666),
		os.WriteFile(filepath.Join(release, examplesFile), examples, 0o666))
}

// check returns the module's incompatibilities with a release.
func check(m *module, release string) ([]string, error) {
	api, err := os.ReadFile(filepath.Join(release, apiFile))
	if err != nil {
		return nil, err
	}
	examples, err := os.ReadFile(filepath.Join(release, examplesFile))
	if err != nil {
		return nil, err
	}
	changes, err := incompatibleChanges(m, api)
	if err != nil {
		return nil, err
	}
	failures, err := checkExamples(m, examples)
	return append(changes, failures...), err
}
