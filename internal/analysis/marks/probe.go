package marks

import "github.com/rashomon-io/rashomon/harness/history"

// NeverWritten is what a probe expects. The value fits in 32 bits, and is neither 0 nor -1, which some systems use for
// "missing" or "any".
const NeverWritten = 999_999_999

// WithoutProbes is the advice for a system or a client that mishandles probes.
const WithoutProbes = "to send no such requests, set cas-missing-keys: false, or NoCASOfMissingKeys in Go"

// IsProbe reports whether the operation is the register workload's compare-and-set on a key that is probably missing.
func IsProbe(o *history.Operation) bool {
	return o.Kind == history.CompareAndSet && o.Input.Len() > 0 && o.Input.At(0) == NeverWritten
}
