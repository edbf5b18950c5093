package sim

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A node's random numbers depend neither on other nodes' nor on its own selects.
func TestNodeStreamsAreIndependent(t *testing.T) {
	wantPauses(t)
	drawsOfSecondNode := func(noise int) (draws []uint64) {
		ready := make(chan struct{})
		close(ready)
		simulate(t, 2, func(ctx context.Context, e cluster.Env) error {
			for range 5 {
				for range noise {
					select {
					case <-ready:
					case <-ready:
					}
					if e.Place.Node == "n1" {
						rand.Uint64()
					}
				}
				time.Sleep(time.Duration(1+noise) * time.Millisecond)
				if e.Place.Node == "n2" {
					draws = append(draws, rand.Uint64())
				}
			}
			<-ctx.Done()
			return nil
		}, func(*testing.T, *simulation, string) {})
		return draws
	}
	quiet, noisy := drawsOfSecondNode(0), drawsOfSecondNode(7)
	if !slices.Equal(quiet, noisy) || len(slices.Compact(quiet)) != 5 {
		t.Errorf("n2 drew %v, and %v with unrelated activity; want the same 5 different numbers", quiet, noisy)
	}
}
