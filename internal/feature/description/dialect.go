package description

// A Dialect is the language of a front end: its words in messages, and the released behavior in which it differs from the other.
type Dialect struct {
	Names Names

	// ExtraPortsFollowMain refuses a main port that leaves no room for the extra ports after it.
	ExtraPortsFollowMain bool
}

// Names are what the user calls the fields of a [Role].
type Names struct {
	Nodes, Port                          string
	Restart, StopSignal, StopGracePeriod string
}
