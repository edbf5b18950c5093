//go:build linux || darwin

package process

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/claimed"
)

const (
	dataPattern = "rashomon-*"

	// clusterVariable names the data directory to all processes of a cluster.
	clusterVariable = "RASHOMON_CLUSTER"
)

// sweep removes what harnesses have left that died together with their guardians, and kills the processes whose
// environment names such a data directory. One that has cleared its environment is not found.
func sweep() error {
	return claimed.Sweep(filepath.Join(os.TempDir(), dataPattern), func(data string) error {
		again := time.NewTicker(time.Millisecond)
		defer again.Stop()
		for end := time.Now().Add(settleTimeout); killAll(data) > 0; <-again.C {
			if time.Now().After(end) {
				return errors.New("its processes did not exit after SIGKILL")
			}
		}
		return nil
	})
}

// killAll sends SIGKILL to the processes of a cluster, and returns how many it has
// found.
func killAll(data string) (found int) {
	variable := []byte("\x00" + clusterVariable + "=" + data + "\x00")
	for _, pid := range allProcesses() {
		process, err := os.FindProcess(pid) // a handle: the number may be another's soon
		if err != nil {
			continue
		}
		if bytes.Contains(environment(pid), variable) {
			found++
			process.Kill()
		}
		process.Release()
	}
	return found
}
