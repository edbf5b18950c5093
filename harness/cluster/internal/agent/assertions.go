package agent

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/internal/node/commands"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// AssertionsDir is where all containers mount the volume to which their Antithesis SDKs write.
const AssertionsDir = "/.rashomon-assertions"

// These roles run in a container of their own, and take the names of other containers.
const (
	// CollectorRole makes a directory for each, and gives each of its processes a file of its own.
	CollectorRole = "collect-assertions"
	// AssertionsRole prints what one has written. It waits for the collector.
	AssertionsRole = "print-assertions"
)

// collecting is a file that exists once the collector is ready.
const collecting = AssertionsDir + "/.ready"

// AssertionsEnv returns the variables that make a container write to its directory.
func AssertionsEnv(container string) []string {
	dir := path.Join(AssertionsDir, container)
	return []string{assertionsFile(container).Variable(), commands.OutputVariable + "=" + dir}
}

func assertionsFile(container string) logs.AntithesisFile {
	return logs.AntithesisFile(path.Join(AssertionsDir, container, "local.jsonl"))
}

// rotateOwnAssertions gives a command its own files. Unlike the collector, this process shares the command's PID namespace,
// so it can separate children that start together. It returns nil if the container's assertions are not collected.
func rotateOwnAssertions(cmd *exec.Cmd) *logs.Rotator {
	dir := path.Dir(os.Getenv(logs.AntithesisVariable))
	if path.Dir(dir) != AssertionsDir {
		return nil
	}
	name := path.Join(dir, fmt.Sprintf("run-%d-%d.jsonl", time.Now().UnixNano(), os.Getpid()))
	rotator := &logs.Rotator{File: logs.AntithesisFile(name)}
	if variable := rotator.Start(); os.Chmod(name, 0o666) == nil { // The command may change its user.
		cmd.Env = append(os.Environ(), variable)
	}
	return rotator
}

func collectAssertions(containers []string) error {
	syscall.Umask(0) // Containers have any user.
	for _, name := range containers {
		dir := path.Join(AssertionsDir, name)
		if err := errors.Join(os.MkdirAll(dir, 0o777), os.WriteFile(path.Join(dir, commands.OutputFile), nil, 0o666)); err != nil {
			return err
		}
		(&logs.Rotator{File: assertionsFile(name)}).Start()
	}
	if err := os.WriteFile(collecting, nil, 0o666); err != nil {
		return err
	}
	return hold(nil)
}

func printAssertions(args []string) error {
	if len(args) != 1 {
		return errors.New("want one container")
	}
	for _, err := os.Stat(collecting); err != nil; _, err = os.Stat(collecting) {
		time.Sleep(10 * time.Millisecond)
	}
	dir := path.Join(AssertionsDir, args[0])
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		// Opening an unused file would rotate it.
		if info, err := entry.Info(); err != nil || info.Size() == 0 || filepath.Ext(entry.Name()) != ".jsonl" && entry.Name() != "sdk.json" {
			continue
		}
		file, err := os.Open(path.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		_, err = io.Copy(os.Stdout, file)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
		fmt.Println()
	}
	return err
}
