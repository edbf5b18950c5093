package live

import "github.com/rashomon-io/rashomon/internal/base/oneline"

// Step reports a step to progress, which may be nil, if the returned function is not called within two seconds.
func Step(progress func(string), step string) (done func()) {
	if progress == nil {
		return func() {}
	}
	return To(oneline.Func(progress)).Time(step, "%.0f s so far …")
}
