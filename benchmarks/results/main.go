// Command results regenerates the measured tables of docs/results. Run it in the root of a clean checkout:
//
//	go run ./benchmarks/results            # all tables
//	go run ./benchmarks/results checker    # only the named ones
//
// The pages say what to run. A section has this form:
//
//	<!-- measured: NAME KIND -->
//
//	```sh
//	COMMANDS
//	```
//
//	<!-- end measured -->
//
// The commands run in a shell, with this checkout's rashomon in PATH. The rest of the section is replaced by their
// result, the commit and the machine. KIND says what the result is: "table" for the tables of Markdown that they print,
// "comparison" for the first table of a comparison, and "page" for commands that write a page of their own.
//
// The commands pull no images, because the pages name the versions of Debian's packages.
//
// A section whose commands fail is left as it was. The others still run, and the exit status is then 1.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/build/registry"
)

func main() {
	flag.Usage = func() { fmt.Fprintln(os.Stderr, "usage: go run ./benchmarks/results [NAME...]") }
	flag.Parse()
	if err := run(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "results:", err)
		os.Exit(1)
	}
}

func run(names []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	sections, err := findSections(pagesDir, names)
	if err != nil {
		return err
	}
	commit, err := cleanCommit(ctx)
	if err != nil {
		return err
	}
	bin, err := os.MkdirTemp("", "rashomon-results-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(bin)
	if output, err := exec.CommandContext(ctx, "go", "build", "-o", bin, "./cmd/rashomon").CombinedOutput(); err != nil {
		return fmt.Errorf("build rashomon: %w\n%s", err, output)
	}
	return regenerator{bin: bin, commit: commit, log: os.Stderr}.regenerateAll(ctx, sections)
}

// A regenerator runs the commands of sections, and rewrites their pages.
type regenerator struct {
	bin    string // the directory that has rashomon
	commit string
	log    io.Writer // receives the commands' output
}

func (r regenerator) regenerateAll(ctx context.Context, sections []section) error {
	var failures []error
	for _, s := range sections {
		fmt.Fprintf(r.log, "== %s\n", s.name)
		if err := r.regenerate(ctx, s); err != nil {
			failures = append(failures, fmt.Errorf("%s in %s is unchanged: %w", s.name, filepath.Base(s.page), err))
		}
	}
	return errors.Join(failures...)
}

func (r regenerator) regenerate(ctx context.Context, s section) error {
	var output bytes.Buffer
	shell := exec.CommandContext(ctx, "sh", "-ec", s.commands)
	shell.Env = append(os.Environ(), "PATH="+r.bin+string(os.PathListSeparator)+os.Getenv("PATH"), registry.NoPull+"=1")
	shell.Stdout, shell.Stderr = io.MultiWriter(&output, r.log), r.log
	// An interrupt reaches all of the shell's children, which then remove their clusters.
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGINT) }
	meter := startMeter()
	if err := shell.Run(); err != nil {
		return err
	}
	result, err := extractors[s.kind](output.String())
	if err != nil {
		return err
	}
	return s.replace(result + meter.describe(r.commit))
}
