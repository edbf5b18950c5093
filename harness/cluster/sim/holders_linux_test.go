//go:build amd64 || arm64

package sim

import (
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// timeHeld returns how long a node held outer in all, in a second of taking another lock inside it.
func timeHeld(t *testing.T, level delayLevel, outer *sync.Mutex) (held time.Duration) {
	t.Helper()
	simulateMainSeed(t, seedWith(level), 1, func(cluster.Place) error {
		inner := new(sync.Mutex)
		for {
			time.Sleep(time.Millisecond)
			outer.Lock()
			began := time.Now()
			inner.Lock()
			held += time.Since(began)
			inner.Unlock()
			outer.Unlock()
		}
	}, func(*testing.T, *mainCluster) {})
	return held
}

func TestMainDelaysLockHolders(t *testing.T) {
	most := delayLevels[len(delayLevels)-1]
	if held := timeHeld(t, most, new(sync.Mutex)); held < 50*time.Millisecond || held > 500*time.Millisecond {
		t.Errorf("with the most delays, the lock was held for %v of a second", held)
	}
	if held := timeHeld(t, delayLevel{}, new(sync.Mutex)); held >= time.Millisecond {
		t.Errorf("without delays, the lock was held for %v", held)
	}
	if held := timeHeld(t, most, &globalMutex); held >= time.Millisecond {
		t.Errorf("a package variable was held for %v", held)
	}
}

// Nodes may share a mutex and its data, such as a library's registry. A fault must not find them in between two steps.
func TestMainFaultsSpareDelayedHolders(t *testing.T) {
	outer, inner := new(sync.Mutex), new(sync.Mutex)
	var begun, finished int
	seed := seedWith(delayLevels[len(delayLevels)-1])
	simulateMainSeed(t, seed, 2, func(cluster.Place) error {
		for {
			time.Sleep(time.Millisecond)
			outer.Lock()
			begun++
			inner.Lock()
			finished++
			inner.Unlock()
			outer.Unlock()
		}
	}, func(t *testing.T, c *mainCluster) {
		for name, fault := range map[string]func() error{
			"kill":  func() error { return c.Kill(t.Context(), "n1") },
			"pause": func() error { return c.Pause(t.Context(), "n1") },
			"stop": func() error {
				_, err := c.Stop(t.Context(), "n1", time.Second)
				return err
			},
		} {
			for range 20 {
				for begun == finished {
					time.Sleep(100 * time.Microsecond)
				}
				asked := time.Now()
				must(t, fault())
				if took := time.Since(asked); begun != finished || took > time.Microsecond {
					t.Fatalf("a %s took %v, and interrupted %d critical sections", name, took, begun-finished)
				}
				c.restart(t, "n1")
			}
		}
	})
}
