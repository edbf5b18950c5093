// Package cases describes the fault schedule of a comparison to the packages that plan it, play it and report on it.
//
// The schedule begins with the cases: single faults that outlast a failover, each followed by a rest. The ordinary
// mix of short faults comes last. Throughout, a client reaches only the nodes that its own node reaches.
package cases

// The values of history.Event.Case.
const (
	// Leader is a case whose victims include the leader, and Follower one whose victims do not. If the event has
	// NoLeader, no leader was named or found, and the victims are the next nodes in turn. The event's Leader is
	// set only if the system itself named it.
	Leader   = "leader"
	Follower = "follower"
	// Unaimed is a case whose victims have no known role, or that has no smaller side.
	Unaimed = "unaimed"
	// Clock is the case in which one node's clock is wrong. It ends the measuring trial, because a wrong clock can
	// suspend a failover, and because its errors stay in the timestamps of the data.
	Clock = "clock"
	// Search is a very short isolation of one node, which shows whether the others need it for updates. Only
	// systems that name no leader get these.
	Search = "search"
	// Mixed is one of the ordinary faults after the cases.
	Mixed = "mixed"
	// Measurement is a fault of the trial that measures a system before the comparison.
	Measurement = "measurement"
)

// TextFile has the short result of a comparison, in its directory.
const TextFile = "report.txt"

// OneSample warns of a table whose cases were played once.
const OneSample = "Each row is one sample, and failover times vary widely"
