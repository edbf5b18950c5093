package fromfile

import (
	"os/exec"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster/netns"
)

// launch starts a client's command in a cluster's network, or on the machine's if that is nil. The
// function kill ends the command's process group, and wait is like cmd.Wait.
func launch(cmd *exec.Cmd, network *netns.Network) (kill func(), wait func() error, err error) {
	if network != nil {
		return network.Start(cmd)
	}
	cmd.SysProcAttr = groupLeader() // Ctrl-C is for the harness
	if err := cmd.Start(); err != nil {
		return nil, nil, err
	}
	return func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }, cmd.Wait, nil
}

// inside returns a node's addresses as a program in the network must use them. Outside the netns
// world, the network is nil and nothing changes.
func inside(network *netns.Network, address string, ports map[string]string) (string, map[string]string) {
	if network == nil {
		return address, ports
	}
	translated := make(map[string]string, len(ports))
	for name, port := range ports {
		translated[name] = network.Address(port)
	}
	return network.Address(address), translated
}
