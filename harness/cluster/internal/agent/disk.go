package agent

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
)

// Data is where the target and the agent of a node have its volume.
const Data = "/data"

// DiskRoot is where the target has its volume instead if that holds several data directories.
const DiskRoot = "/.rashomon-disk"

const (
	// diskAddress is an abstract unix socket, in the network namespace that target and
	// agent share.
	diskAddress = "@rashomon-disk"
	diskMounted = "mounted"
)

// onDisk is the first program of a target's container where disks may be harmed. It asks the
// agent to mount the node's disk over Data, and then becomes the program that args name. It
// returns only if that fails.
func onDisk(args []string) error {
	if len(args) == 0 {
		return errors.New("missing command to run")
	}
	conn, err := net.Dial("unix", diskAddress)
	if err != nil {
		return fmt.Errorf("ask the agent for the disk: %w", err)
	}
	answer, err := io.ReadAll(conn)
	conn.Close()
	if err != nil || string(answer) != diskMounted {
		return fmt.Errorf("the agent did not mount the disk: %s %v", answer, err)
	}
	here, err := os.Getwd()
	if err == nil {
		err = os.Chdir(here) // which was beneath the disk
	}
	if err != nil {
		return err
	}
	return become(args)
}
