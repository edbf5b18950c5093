package family

// A Purpose is what a hunt's patterns choose a fault for. A correct system must survive every fault that has one.
type Purpose int

// The purposes.
const (
	// Outage faults take nodes or links out of service.
	Outage Purpose = iota
	// Triggered faults are outages that follow a log line.
	Triggered
	// Degradation slows the nodes or the links between them down, and ClientDegradation the links to the clients.
	Degradation
	ClientDegradation
	// WrongClock faults run beside the others.
	WrongClock
	// Hold faults stall or cut one connection.
	Hold
	// DiskError faults make calls on files fail.
	DiskError
	// Routine faults are what an operator does to a healthy system.
	Routine
	// VersionChange faults upgrade and downgrade nodes.
	VersionChange
	// MemberChange faults add and remove nodes. Those of SimulatedMemberChange are for the simulation only, because a real
	// system may start a joining node with the list of members, which a concurrent change outdates.
	MemberChange
	SimulatedMemberChange
	// BetweenRoles faults disturb the calls from one role to another.
	BetweenRoles
	// Second faults accompany the outage of an episode, at the same node. So do Routine faults that take no node away.
	Second
)

// A Variant is one way in which a hunt injects a family. An empty shape or mode leaves that choice to the nemesis.
type Variant struct {
	Shape, Mode string
	// Weight is relative to the variants of all families for the same purpose.
	Weight int
}
