//go:build !linux

package agent

import "errors"

// Main is the agent's. Here it fails.
func Main([]string) error {
	return errors.New("the agent runs only on Linux, inside a node's containers")
}

func redirectPort([]string) error { return errors.ErrUnsupported }
