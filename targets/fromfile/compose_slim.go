//go:build rashomon_slim && !rashomon_compose

package fromfile

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/slim"
)

type composeProject struct {
	Services cluster.Services
	Notes    []string
	Node     func(cluster.Place, map[string]string) (cluster.Program, error)
}

func (*file) readCompose() error { return slim.Compose.Missing() }
