package harness_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// A seatedClient holds one of a server's connections.
type seatedClient struct {
	*storeClient
	seats chan struct{}
}

func (c seatedClient) Close() error {
	<-c.seats
	return c.storeClient.Close()
}

func TestObserversFitTheServersConnections(t *testing.T) {
	for limit, wantClients := range map[int]int{4: 4, 5: 5, 7: 6, 100: 8} {
		synctest.Test(t, func(t *testing.T) {
			s, seats := &store{}, make(chan struct{}, limit)
			recorded, result := run(t, s, func(trial *harness.Trial) {
				open := trial.Target.Open
				trial.Nodes, trial.Concurrency = 1, 0
				trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
					select {
					case seats <- struct{}{}:
						_, err := open(ctx, c, node)
						return seatedClient{&storeClient{s, node}, seats}, err
					default:
						return nil, errors.New("too many clients")
					}
				}
			})
			expectOutcome(t, recorded, result, checker.AsClaimed, "")
			clients := map[int]bool{}
			for _, o := range recorded.History.Operations {
				clients[o.Process] = true
			}
			if len(clients) != wantClients || len(result.Statistics.Errors) > 0 {
				t.Errorf("%d connections: got %d clients and the errors %v, want %d and none", limit, len(clients), result.Statistics.Errors, wantClients)
			}
		})
	}
}

func TestObserversStayWithinTheChosenKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded, result := run(t, &store{}, func(trial *harness.Trial) {
			trial.Workload, trial.Concurrency = workloads.Register{Keys: 2, KeyLife: time.Hour}, 0
		})
		expectOutcome(t, recorded, result, checker.AsClaimed, "")
		for _, o := range recorded.History.Operations {
			if o.Key != "k0.0" && o.Key != "k0.1" {
				t.Fatalf("an operation used the key %s", o.Key)
			}
		}
	})
}

// An upsertingClient's compare-and-set creates a missing key.
type upsertingClient struct{ *storeClient }

func (c upsertingClient) CompareAndSet(ctx context.Context, key string, old, value int64) (swapped bool, err error) {
	err = c.do(ctx, "cas", func() {
		present, found := c.store.values[key]
		swapped = !found || present == old
		if swapped {
			c.store.values[key] = value
		}
	})
	return swapped, err
}

func TestCompareAndSetOfMissingKeysCanBeTurnedOff(t *testing.T) {
	for _, off := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := &store{}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				open := trial.Target.Open
				trial.Target.NoCASOfMissingKeys, trial.Duration = off, 20*time.Second
				trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
					_, err := open(ctx, c, node)
					return upsertingClient{&storeClient{s, node}}, err
				}
			})
			if !off {
				expectOutcome(t, recorded, result, checker.NotAsClaimed, "the key was never written before; to send no such requests, set cas-missing-keys")
			} else if result.AsClaimed != checker.AsClaimed || result.Statistics.Kinds[history.CompareAndSet].OK == 0 {
				t.Errorf("want a pass with other compare-and-sets, got\n%s", described(recorded, result))
			}
		})
	}
}
