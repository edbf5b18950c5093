package description

// A Dialect has a front end's words for messages.
type Dialect struct {
	Names Names
	// LeaderOnlyAdvice says how to declare that only the leader serves.
	LeaderOnlyAdvice string
}

// Names are what the user calls the settings that a [Problem] may be about.
type Names struct {
	Nodes, Port, ExtraPorts              string
	Restart, StopSignal, StopGracePeriod string
}
