package sim

import (
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestMainPollsTheClock(t *testing.T) {
	ended := false
	simulateMain(t, 1, func(cluster.Place) error {
		for end := time.Now().Add(100 * time.Millisecond); !ended; {
			ended = time.Now().After(end)
		}
		select {}
	}, func(t *testing.T, _ *mainCluster) {
		if !ended {
			t.Error("the loop has not ended after a second")
		}
	})
}

// If delays kept letting virtual time advance, the watchdog would never report a loop that locks.
func TestMainLockDelaysAreBounded(t *testing.T) {
	for seed := uint64(1); seed <= 8; seed++ {
		ended := false
		simulateMainSeed(t, seed, 1, func(cluster.Place) error {
			var mu sync.Mutex
			for i := range 500_000 {
				mu.Lock()
				ended = i == 499_999
				mu.Unlock()
			}
			select {}
		}, func(t *testing.T, _ *mainCluster) {
			if !ended {
				t.Errorf("seed %d: the loop has taken more than a second of virtual time", seed)
			}
		})
	}
}
