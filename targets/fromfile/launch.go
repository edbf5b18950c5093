package fromfile

import (
	"os/exec"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/reaper"
)

// launch starts a client's command in a cluster's network, or on the machine's if that is nil. The
// function kill ends the command's process group, and wait is like cmd.Wait.
func launch(cmd *exec.Cmd, network *netnsNetwork) (kill func(), wait func() error, err error) {
	if network != nil {
		return network.Start(cmd)
	}
	cmd.SysProcAttr = groupLeader() // Ctrl-C is for the harness
	if wait, err = reaper.StartGuarded(cmd); err != nil {
		return nil, nil, err
	}
	return func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }, wait, nil
}

// A clientNetwork is where a client's command runs. The zero value is the machine's own network.
type clientNetwork struct {
	namespace  *netnsNetwork // in the netns world
	simulation launcher      // in the simulation
	direct     bool          // the simulated command bypasses the clients' links
}

// networkOf returns the network from which the harness's connections to an address come. The simulation may be nil.
func networkOf(simulation launcher, address string) clientNetwork {
	if simulation == nil {
		return clientNetwork{namespace: netnsNetworkOf(address)}
	}
	_, direct := simulation.LaunchedAddress(address)
	return clientNetwork{simulation: simulation, direct: direct}
}

// address translates one of the harness's addresses for a program in the network.
func (n clientNetwork) address(address string) string {
	if n.namespace != nil {
		return n.namespace.Address(address)
	}
	own, _ := n.simulation.LaunchedAddress(address)
	return own
}

// inside returns a node's addresses as a program in the network must use them.
func inside(network clientNetwork, address string, ports map[string]string) (string, map[string]string) {
	if network.namespace == nil && !network.direct {
		return address, ports
	}
	translated := make(map[string]string, len(ports))
	for name, port := range ports {
		translated[name] = network.address(port)
	}
	return network.address(address), translated
}
