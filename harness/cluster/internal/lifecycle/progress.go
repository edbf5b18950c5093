package lifecycle

import (
	"strings"

	"github.com/rashomon-io/rashomon/harness/live"
)

// Progress reports the step once if the returned function is not called within two seconds.
func Progress(progress func(string), step string) (done func()) {
	if progress == nil {
		return func() {}
	}
	return live.To(lines(progress)).Time(step, "%.0f s so far …")
}

// lines is a writer of whole lines.
type lines func(line string)

func (l lines) Write(line []byte) (int, error) {
	l(strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}
