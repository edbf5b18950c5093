// Package reaper kills process groups when this process ends, even by SIGKILL.
package reaper

import (
	"fmt"
	"os"
	"os/exec"
	"sync"
	"syscall"
)

// A killed process may still be writing when the first rm runs.
const script = `
groups=
while read -r verb group; do
	case $verb in
	guard) groups="$groups $group" ;;
	forget)
		rest=
		for g in $groups; do [ "$g" = "$group" ] || rest="$rest $g"; done
		groups=$rest ;;
	dismissed) exit 0 ;;
	esac
done
for g in $groups; do kill -s KILL -- "-$g"; done
for attempt in 1 2 3 4 5; do
	[ -z "$1" ] || rm -rf -- "$1" && break
	sleep 1
done
`

// Start starts a shell in another session, which reads the lines "guard GROUP", "forget GROUP" and "dismissed" from the pipe.
// If that closes before the dismissal, it kills the guarded groups and removes dir, unless that is "".
func Start(dir string) (shell *exec.Cmd, pipe *os.File, err error) {
	read, pipe, err := os.Pipe() // close-on-exec, so no child inherits an end
	if err != nil {
		return nil, nil, err
	}
	defer read.Close()
	shell = exec.Command("/bin/sh", "-c", script, "rashomon-reaper", dir)
	shell.Dir = "/"
	shell.Stdin = read
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := shell.Start(); err != nil {
		pipe.Close()
		return nil, nil, fmt.Errorf("cannot start the cleanup watchdog, which kills nodes if the harness is killed: %w", err)
	}
	return shell, pipe, nil
}

// shared returns the pipe to a reaper that lives as long as this process.
var shared = sync.OnceValue(func() *os.File {
	_, pipe, _ := Start("") // Without a shell, commands still run, and writes to the nil pipe fail.
	return pipe
})

// StartGuarded starts a command that leads its own process group, and guards that until wait returns.
func StartGuarded(cmd *exec.Cmd) (wait func() error, err error) {
	pipe := shared()
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	fmt.Fprintln(pipe, "guard", cmd.Process.Pid)
	return func() error {
		defer fmt.Fprintln(pipe, "forget", cmd.Process.Pid)
		return cmd.Wait()
	}, nil
}
