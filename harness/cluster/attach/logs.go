//go:build linux || darwin

package attach

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// follow has what the node logs written into the run directory, until endLogs.
func (h *hand) follow(name cluster.Node) error {
	dir := filepath.Join(h.logs, name)
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	log, err := os.OpenFile(filepath.Join(dir, "stdout.log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	defer log.Close()
	words := h.words(h.of.Logs, name)
	reader := exec.Command(words[0], words[1:]...)
	reader.Stdout, reader.Stderr = log, log
	reader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := reader.Start(); err != nil {
		return fmt.Errorf("%q: %w", strings.Join(words, " "), err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.readers = append(h.readers, reader)
	return nil
}

// endLogs ends the commands that read logs, with all that they have started. It is an error
// that one had ended before: what its node logged afterwards is not known.
func (h *hand) endLogs() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	for _, reader := range h.readers {
		_ = syscall.Kill(-reader.Process.Pid, syscall.SIGKILL)
		if exit, failed := errors.AsType[*exec.ExitError](reader.Wait()); !failed || exit.Exited() {
			errs = append(errs, fmt.Errorf("log command %q exited before the end of the trial: %v", strings.Join(reader.Args, " "), reader.ProcessState))
		}
	}
	return errors.Join(errs...)
}
