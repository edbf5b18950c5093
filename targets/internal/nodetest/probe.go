package nodetest

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

// ProbeSeesWrite requires that the target's probe reports the same state for all nodes, and a later one after
// a write. The client must support the register workload.
func (c *Cluster) ProbeSeesWrite(target harness.Target) {
	c.t.Helper()
	client, err := target.Open(c.t.Context(), c, c.Nodes()[0])
	if err != nil {
		c.t.Fatal(err)
	}
	defer client.Close()
	before := c.commonState(target, 0)
	c.Eventually(func(ctx context.Context) error { return client.(workloads.RegisterClient).Write(ctx, "probed", 1) })
	if after := c.commonState(target, before.Applied+1); after.Hash != "" && after.Hash == before.Hash {
		c.t.Errorf("the hash is %q before and after a write", after.Hash)
	}
}

// commonState waits until all nodes report the same state, with an applied index of at least least.
func (c *Cluster) commonState(target harness.Target, least uint64) (first harness.NodeState) {
	c.t.Helper()
	c.Eventually(func(ctx context.Context) error {
		for i, node := range c.Nodes() {
			state, err := target.Probe.Read(ctx, c, node)
			if err != nil {
				return err
			}
			if i == 0 {
				first = state
			}
			if state.Applied < least || state.Applied != first.Applied || state.Hash != first.Hash {
				return fmt.Errorf("%s reports %+v; want %+v and an index of at least %d", node, state, first, least)
			}
		}
		return nil
	})
	return first
}
