package agent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// These roles let drivers run in any image.
const (
	// DriverRole runs a command, and kills that and its children when it or the standard input ends.
	DriverRole = "run-driver"
	// ExecutablesRole prints the executable files in the subdirectories of a directory, each followed by a NUL.
	ExecutablesRole = "list-executables"
)

// runDriver exits with the status that a shell would report.
func runDriver(args []string) error {
	const notExecutable, notFound, signaled = 126, 127, 128
	if len(args) == 0 {
		return errors.New("no command")
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = os.Stdout, os.Stdout, &syscall.SysProcAttr{Setpgid: true} // Two pipes would mix their lines.
	assertions := rotateOwnAssertions(cmd)
	if err := cmd.Start(); err != nil {
		assertions.Close()
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
			os.Exit(notFound)
		}
		os.Exit(notExecutable)
	}
	kill := func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // All may have ended.
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // An error ends the input, too.
		kill()
	}()
	err := cmd.Wait()
	kill()
	assertions.Close()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			os.Exit(signaled + int(status.Signal()))
		}
		os.Exit(exit.ExitCode())
	}
	return err
}

func printExecutables(args []string) error {
	if len(args) != 1 {
		return errors.New("want one directory")
	}
	names, err := fs.Glob(os.DirFS(args[0]), "*/*")
	for _, name := range names {
		if info, err := os.Stat(filepath.Join(args[0], name)); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			fmt.Print(name, "\x00")
		}
	}
	return err
}
