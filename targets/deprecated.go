package targets

import "github.com/rashomon-io/rashomon/harness"

// Deprecated: Use [harness.System].
type System = harness.System
