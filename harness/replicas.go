package harness

import (
	"github.com/rashomon-io/rashomon/harness/history"
)

// A ReplicatedLog says how to read the nodes' own copies of a replicated log. They are read
// when the clients have left, and internal/analysis/replicas holds them against Raft's properties.
type ReplicatedLog struct {
	// Files are what Read needs, as patterns of path.Match within Place.Data.
	Files []string
	// Read returns what the files of one node say, which are in dir as they were in
	// Place.Data. An error says why steps are missing after those. Nil if there is no such log.
	Read func(dir string) ([]history.Step, error)
	// Forgets says that the files do not have any more what the node has truncated. They are
	// then read before each restart of a node as well, and the difference is told.
	Forgets bool
}
