package lifecycle

import (
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

// Progress reports the step once if the returned function is not called within two seconds.
func Progress(progress func(string), step string) (done func()) {
	if progress == nil {
		return func() {}
	}
	return live.To(oneline.Func(progress)).Time(step, "%.0f s so far …")
}
