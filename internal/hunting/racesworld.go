//go:build race

package hunting

// The trial for data races runs in this world. Other test binaries are spared its modules.
import _ "github.com/rashomon-io/rashomon/harness/cluster/netns"
