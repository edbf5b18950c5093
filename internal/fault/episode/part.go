package episode

// A Purpose says why an episode has injected a fault.
type Purpose string

// The purposes, in the order in which an episode has them.
const (
	// Prelude is that of a partition that brings about the episode's moment, such as an election.
	Prelude Purpose = "prelude"
	// Second is that of the fault that [Episode.With] names.
	Second Purpose = "second"
	// Outage is that of the fault that takes the victims away.
	Outage Purpose = "outage"
	// Crashes is that of the crashes of a victim that catches up, and of the partitions between those.
	Crashes Purpose = "crashes"
	// Promotions is that of the partitions that make a former victim the leader.
	Promotions Purpose = "promotions"
)

// A Part is the faults that one episode has injected for one purpose. Their number depends on what the system does, so
// a replay keeps or leaves out a whole part. The zero Part is that of a fault outside any episode.
type Part struct {
	// Episode counts from 1. It is 0 for the promotions that follow an ordinary schedule.
	Episode int     `json:"episode"`
	Purpose Purpose `json:"purpose"`
}
