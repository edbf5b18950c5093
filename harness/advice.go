package harness

import (
	"fmt"

	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// leaderOnlySetting names the way in which the user declares that only the leader serves.
func (t *trialPlan) leaderOnlySetting() string {
	if caller.TraitsOf(&t.Target).OfSystem {
		return "System.LeaderOnly"
	}
	return "leader-only: true (Target.LeaderOnly)"
}

// listenAdvice says what to do if no simulated node listens on a port, which is "" for the
// main one. Embedded means that a node is a Program.Main.
func listenAdvice(ofSystem, embedded bool, port string) string {
	const loopback = "if the server listens only on 127.0.0.1, make it use the whole address that it is given, or "
	switch {
	case embedded:
		return "Main must listen on " + listenField(ofSystem, port) + ", because faults reach only messages that cross the network"
	case ofSystem:
		return loopback + "set System.World to process.World()"
	}
	return loopback + "run it in the process world"
}

// listenField names the field in which a Main function gets the address of a port.
func listenField(ofSystem bool, port string) string {
	switch {
	case ofSystem && port == "":
		return "Node.Listen"
	case ofSystem:
		return fmt.Sprintf("Node.ListenPorts[%q]", port)
	case port == "":
		return "Place.Listen"
	}
	return fmt.Sprintf("Place.Ports[%q].Listen", port)
}
