package description

// A Dialect is the language of a front end: its words in messages, and the released behavior in which it differs from the other.
type Dialect struct {
	Names Names

	// ExtraPortsFollowMain refuses a main port that leaves no room for the extra ports after it.
	ExtraPortsFollowMain bool
	// ChecksUnusedPolicy refuses an invalid policy of the system even if every role replaces it.
	ChecksUnusedPolicy bool

	// AlwaysListens requires a serving node to accept connections on its main port even if it answers requests.
	AlwaysListens bool
	// LeaderUsesPort means that the leader query goes to a node's main port, so that the start must wait for that.
	LeaderUsesPort bool
	// LeaderOnlyAdvice says how to declare that only the leader serves.
	LeaderOnlyAdvice string
	// IsFatal, if not nil, reports whether a request failed because the client is wrong, so that no other node would do better.
	IsFatal func(error) bool

	// AsksStoppedNodes sends the leader query to nodes that are paused or down too. A command may answer for those.
	AsksStoppedNodes bool
	// AbandonsSlowNodes ends a leader query before its deadline. Otherwise each node's query must end with its context.
	AbandonsSlowNodes bool
	// NoLeaderIsError makes Leaderships return leadership.ErrNoLeader if every node says no, instead of no claims.
	NoLeaderIsError bool
	// SetsLeader gives the target Leader and Leaders besides Leaderships.
	SetsLeader bool

	// WorldFollowsFaults lets a trial of local processes move to network namespaces if its faults need them.
	WorldFollowsFaults bool
}

// Names are what the user calls the settings that a [Problem] may be about.
type Names struct {
	Nodes, Port, ExtraPorts              string
	Restart, StopSignal, StopGracePeriod string
}
