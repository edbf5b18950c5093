package leading

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A target is created outside the simulation. Virtual time must still advance while one leader query
// waits for another.
func TestConcurrentLeaderQueriesInVirtualTime(t *testing.T) {
	functions := Functions{Guard: new(guard.Guard), Leader: func(context.Context, cluster.Cluster) (cluster.Node, error) {
		time.Sleep(time.Second)
		return "n1", nil
	}}
	synctest.Test(t, func(t *testing.T) {
		query := Config{}.Asking(functions)
		var queries sync.WaitGroup
		for range 2 {
			queries.Go(func() {
				if leaders, err := query.ask(t.Context(), time.Minute, true); err != nil || leaders.preferred != "n1" {
					t.Errorf("got %v, %v; want n1", leaders, err)
				}
			})
		}
		queries.Wait()
	})
}
