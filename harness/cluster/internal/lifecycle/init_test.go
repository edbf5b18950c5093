package lifecycle

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

func TestFailedInitEndsTheTrial(t *testing.T) {
	for want, exits := range map[string]bool{"exited with status 3": true, "did not finish within 1m0s": false} {
		synctest.Test(t, func(t *testing.T) {
			var lost string
			n := &Node[*fake]{Name: "n1", Logs: t.TempDir(), Lost: func(_, how string) { lost = how }}
			program := cluster.Program{Path: "server", Args: []string{"serve"}, Init: cluster.Init{Path: "format"}}
			err := n.Start(t.Context(), program, func(program cluster.Program, _ logs.Output) (*fake, error) {
				if program.Path != "format" || len(program.Args) > 0 {
					t.Errorf("started %s %q", program.Path, program.Args)
				}
				f := &fake{status: 3, ended: make(chan struct{})}
				f.end = sync.OnceFunc(func() { close(f.ended) })
				if exits {
					f.end()
				}
				return f, nil
			}, func() error { return nil })
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(lost, want) || n.Disk.Initialized {
				t.Errorf("got %v and %q, want %q", err, lost, want)
			}
			expect(t, n, cluster.Down)
		})
	}
}
