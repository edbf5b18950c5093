package logwatch

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// trimInterval is the time between two checks of the logs' sizes. A node can write a few hundred
// megabytes in that time.
const trimInterval = 200 * time.Millisecond

// StartTrimming removes the middle of every log that grows beyond [logs.Limit], until stop is
// called. It has to poll, because nodes may write to the files directly. It calls warn once for
// each log that it trims or fails to trim.
func (d Dir) StartTrimming(warn func(message string)) (stop func()) {
	return concurrently.Start(context.Background(), func(ctx context.Context) {
		warned := map[string]bool{}
		for concurrently.Sleep(ctx, trimInterval) {
			d.trim(warned, warn)
		}
	})
}

func (d Dir) trim(warned map[string]bool, warn func(message string)) {
	for _, name := range d.outputs() {
		trimmed, err := logs.Trim(filepath.Join(string(d), name), path.Dir(name))
		switch {
		case warned[name] || !trimmed && err == nil:
			continue
		case err != nil:
			warn(fmt.Sprintf("cannot trim %s, so it may grow without limit: %v", name, err))
		default:
			warn(fmt.Sprintf("%s exceeds %d MiB; keeping only its beginning and its latest lines", name, logs.Limit>>20))
		}
		warned[name] = true
	}
}

// outputs returns the logs that the world writes, as slash-separated paths NODE/NAME.
func (d Dir) outputs() []string {
	names, _ := fs.Glob(os.DirFS(string(d)), "*/*.log") // fails only for an invalid pattern
	return names
}
