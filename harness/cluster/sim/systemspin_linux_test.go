package sim

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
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

// Like etcd when it publishes a member, this loop retries at once, and logs some of its failures.
func TestMainRetries(t *testing.T) {
	var ready, ended atomic.Bool
	simulateMain(t, 1, func(cluster.Place) error {
		time.AfterFunc(20*time.Second, func() { ready.Store(true) })
		for i := 0; !ready.Load(); i++ {
			_, cancel := context.WithTimeout(context.Background(), time.Second)
			cancel()
			if i%100 == 0 {
				fmt.Println("failed")
			}
		}
		ended.Store(true)
		select {}
	}, func(t *testing.T, _ *mainCluster) {
		time.Sleep(20 * time.Second)
		if !ended.Load() {
			t.Error("the loop has not ended")
		}
	})
}

// Delays and pauses must not turn a long computation into a slow one.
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
