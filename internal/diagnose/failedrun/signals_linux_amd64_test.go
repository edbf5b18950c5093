package failedrun_test

import (
	"bufio"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// start starts a command, and returns when it has printed the text. Rest waits for it, and returns its further output.
func (c checkout) start(t *testing.T, line, text string) (process *os.Process, rest func() string) {
	t.Helper()
	command := c.command(t, "exec "+line+" 2>&1")
	_, err := command.StdinPipe() // which stays open, as a terminal does
	must(t, err)
	output, writer, err := os.Pipe()
	must(t, err)
	t.Cleanup(func() { output.Close() })
	command.Stdout = writer
	must(t, command.Start())
	writer.Close()
	lines, all := bufio.NewScanner(output), ""
	for !strings.Contains(all, text) {
		if !lines.Scan() {
			t.Fatalf("%s has ended without %q:\n%s", line, text, all)
		}
		all += lines.Text() + "\n"
	}
	return command.Process, func() (more string) {
		for lines.Scan() {
			more += lines.Text() + "\n"
		}
		_ = command.Wait() // it has had a signal
		return more
	}
}

// processesIn returns the command lines of the processes that work in a directory.
func processesIn(dir string) (found []string) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		line, _ := os.ReadFile(process + "/cmdline")
		if work, _ := os.Readlink(process + "/cwd"); strings.HasPrefix(work, dir) {
			found = append(found, string(bytes.ReplaceAll(line, []byte{0}, []byte{' '})))
		}
	}
	return found
}

func TestSignals(t *testing.T) {
	testtier.Full(t, "builds the command and a server for the simulation")
	project := newCheckout(t)
	project.run(t, 1, "rashomon run store.yaml --dir run"+trialFlags)
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		t.Run("debug is "+signal.String(), func(t *testing.T) {
			c := project.copy(t)
			debug, rest := c.start(t, "rashomon debug run", "Type 'help'")
			delve := processesIn(c.dir)
			must(t, debug.Signal(signal))
			_, after, _ := strings.Cut(strings.Join(delve, "\n"), "dlv attach ")
			node, _, _ := strings.Cut(after, " ")
			if node == "" {
				t.Fatalf("Delve is not among %q", delve)
			}
			// Orphaned workers give up after a minute, so they must be gone well before.
			for deadline := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
				left := processesIn(c.dir)
				if line, _ := os.ReadFile("/proc/" + node + "/cmdline"); len(left)+len(line) == 0 {
					break
				} else if time.Now().After(deadline) {
					t.Fatalf("these live on: %q, %q", left, line)
				}
			}
			rest()
		})
	}
	t.Run("shrink is interrupted", func(t *testing.T) {
		c := project.copy(t)
		shrink, rest := c.start(t, "rashomon shrink run --for 1s", "")
		for saved := []string(nil); len(saved) == 0 && len(processesIn(c.dir)) > 0; time.Sleep(time.Millisecond) {
			saved, _ = filepath.Glob(filepath.Join(c.dir, "runs/*shrunk*/result.json")) // counting comes after that
		}
		must(t, shrink.Signal(os.Interrupt))
		if output := rest(); !strings.Contains(output, "interrupted; saved the smallest run so far in runs/") || !strings.Contains(output, "rashomon explain runs/") {
			t.Error(output)
		}
	})
}
