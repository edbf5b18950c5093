package sim

import "github.com/rashomon-io/rashomon/harness/cluster"

// cutPower turns off the machine of a node that is down. Its kernel forgets all connections, and packets for
// it vanish. Whatever it had not sent before this instant is gone, including the FINs and resets that a kill
// at this instant has caused.
func (n *network) cutPower(name cluster.Node) {
	n.setPower(name, false)
	for _, other := range n.hosts {
		for _, c := range n.way(name, other).ends() {
			c.losePower()
		}
	}
}

// setPower decides whether packets reach a node's machine.
func (n *network) setPower(name cluster.Node, on bool) {
	for _, other := range n.hosts {
		if l := n.way(other, name); l.unpowered == on {
			l.change(func() { l.unpowered = !on })
		}
	}
}

func (c *conn) losePower() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.settle()
	if c.unborn {
		return
	}
	at := now()
	if c.forgottenAt == at {
		c.other.resetAt = never
	}
	c.forget(at, at)
	c.predict()
}

// isPowerLoss reports whether a harm means that the node's machine has lost power.
func isPowerLoss(harm cluster.Harm) bool {
	return harm == cluster.Unsynced || harm == cluster.Torn || harm == cluster.POSIX
}
