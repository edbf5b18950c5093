package kv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// target is the store; with the option "reads=local", that with the bug.
func target(options string) (harness.Target, error) {
	return harness.Target{
		Name: "kv", Options: options,
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Run: func(ctx context.Context, env cluster.Env) error {
				return Run(ctx, env, options == "reads=local")
			}}
		},
		Ready: func(ctx context.Context, c cluster.Cluster) error {
			for _, node := range c.Nodes() {
				client, err := dial(ctx, c, node)
				if err != nil {
					return err
				}
				defer client.Close()
				if _, _, err := client.Read(ctx, "any"); err != nil {
					return fmt.Errorf("%s: %w", node, err)
				}
			}
			return nil
		},
		Open: func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return dial(ctx, c, node)
		},
	}, nil
}

// trial cuts links and kills nodes for 20 seconds, while clients use the store.
func trial(world cluster.World, options string) harness.Trial {
	store, _ := target(options)
	return harness.Trial{
		Target: store, World: world, Nodes: 3, Rate: 300,
		Workload: workloads.Register{}, Nemesis: nemesis.Combine(nemesis.Partitions(), nemesis.Kills()),
	}
}

// In virtual time, that takes about a second.
func TestLinearizable(t *testing.T) { rashomontest.Run(t, trial(sim.World(), "")) }

// Each seed chooses its own faults, cluster size and request rate. A failure would be shrunk, saved
// under testdata and replayed first from then on. Without Seed, each run tries new seeds.
func TestHunt(t *testing.T) {
	store, _ := target("")
	rashomontest.Hunt(t, harness.Trial{Target: store, Seed: 99870}, rashomontest.HuntOptions{Seeds: 20})
}

// The same nodes run as processes, in real time.
func TestLinearizableAsProcesses(t *testing.T) {
	trial := trial(process.World(), "")
	trial.Quiet, trial.Duration, trial.Recovery = 2*time.Second, 4*time.Second, 2*time.Second
	trial.Timeout = time.Second // a busy machine answers late
	rashomontest.Run(t, trial)
}

func TestLocalReadsAreStale(t *testing.T) {
	trial := trial(sim.World(), "reads=local")
	trial.Target.Claim.Expect = []string{"stale read"}
	if result := rashomontest.Run(t, trial); result.StaleReads.Certain == 0 {
		t.Error("no stale read was found")
	}
}

// A client is a workloads.RegisterClient. Whoever gets no answer does not know.
type client struct{ conn net.Conn }

func (c *client) Close() error { return c.conn.Close() }

func dial(ctx context.Context, c cluster.Cluster, node cluster.Node) (*client, error) {
	conn, err := c.Dial(ctx, c.Address(node))
	return &client{conn}, err
}

func (c *client) do(ctx context.Context, command Command) (answer Answer, err error) {
	deadline, _ := ctx.Deadline()
	c.conn.SetDeadline(deadline)
	if err = json.NewEncoder(c.conn).Encode(Message{Command: command}); err == nil {
		err = json.NewDecoder(c.conn).Decode(&answer)
	}
	if answer.Refused {
		err = harness.Definite(errors.New("refused"))
	}
	return answer, err
}

func (c *client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	answer, err := c.do(ctx, Command{Do: "read", Key: key})
	return answer.Value, answer.Found, err
}

func (c *client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.do(ctx, Command{Do: "write", Key: key, New: value})
	return err
}

func (c *client) CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) {
	answer, err := c.do(ctx, Command{Do: "compare-and-set", Key: key, Old: old, New: new})
	if err == nil && (!answer.Found || answer.Value != old) {
		err = &workloads.Mismatch{Value: answer.Value, Found: answer.Found}
	}
	return err == nil, err
}
