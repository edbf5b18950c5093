package worlds

import (
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Sector is what a disk writes as a whole, in bytes.
const Sector = 512

// CollectLimit bounds what Collect copies of one node, in bytes.
const CollectLimit = 1 << 30

// NodeLabel is the label of package runtime/pprof that goroutines of a simulated node have, and
// those that they begin. Its value is the node's name.
const NodeLabel = "node"

// IsEvidence reports whether a slash-separated path within Place.Data names an evidence file.
func IsEvidence(name string) bool {
	return strings.HasSuffix(name, cluster.EvidenceSuffix) && !strings.Contains(name, "/")
}
