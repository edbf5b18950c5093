package etcd

import (
	"context"
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/workloads"
	etcd "go.etcd.io/etcd/client/v3"
)

// TestSetHunt adds a second workload. A register hides a write that one member has skipped, because
// the next write replaces it. A set does not.
func TestSetHunt(t *testing.T) {
	target := Target("")
	target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		conn, err := open(ctx, c, node)
		return setClient{conn.(client)}, err
	}
	hunt.Check(t, harness.Trial{Target: target, Workload: workloads.Set{}, Seed: 1}, options())
}

type setClient struct{ client }

func (c setClient) Add(ctx context.Context, element int64) error {
	return c.Write(ctx, fmt.Sprint("set/", element), element)
}

func (c setClient) Elements(ctx context.Context) ([]int64, error) {
	reply, err := c.Get(ctx, "set/", etcd.WithPrefix())
	if err != nil {
		return nil, err
	}
	elements := make([]int64, len(reply.Kvs))
	for i, kv := range reply.Kvs {
		if elements[i], err = (harness.ValueCodec{}).Decode(string(kv.Value)); err != nil {
			return nil, err
		}
	}
	return elements, nil
}
