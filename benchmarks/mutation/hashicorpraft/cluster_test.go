package hashicorpraft

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
)

// All times are virtual.
const (
	latency      = 100 * time.Millisecond
	snapshotTime = 10 * time.Second
	stepTime     = 30 * time.Second // longer than the library's longest retry delay
	timeout      = 30 * time.Minute // longer than any script, so that only scripts start elections
)

// A cluster runs nodes on the library's public API, one step of a script at a time. Nodes are
// named by single letters, and a group of nodes by a string of them.
type cluster struct {
	t     *testing.T
	disks map[string]disk

	mu           sync.Mutex
	nodes        map[string]*node
	groups       []string                          // nodes reach only those in the same group
	drops        func(to string, request any) bool // nil drops nothing
	applied      []string                          // the first command that any node applied at each position
	acknowledged []string
	harm         error
}

// script returns a Script that starts the founders, with node a as their leader, and runs steps.
func script(founders string, steps func(*cluster) error) mutant.Script {
	return func(t *testing.T) (harm error) {
		synctest.Test(t, func(t *testing.T) {
			c := &cluster{t: t, disks: map[string]disk{}, nodes: map[string]*node{}}
			defer func() {
				for name := range c.disks {
					c.stop(name)
				}
			}()
			var members raft.Configuration
			for name := range strings.SplitSeq(founders, "") {
				members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
				c.start(name)
			}
			for _, n := range c.nodes {
				c.must(n.raft.BootstrapCluster(members).Error())
			}
			c.campaign("a", founders)
			c.partition(founders)
			c.must(c.nodes["a"].raft.Barrier(0).Error())
			c.settle()
			harm = steps(c)
		})
		return harm
	}
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) settle() { time.Sleep(stepTime) }

// start starts a node on its disk, which is empty the first time. A panic is recorded as harm.
func (c *cluster) start(name string) {
	if _, exists := c.disks[name]; !exists {
		c.disks[name] = disk{raft.NewInmemStore(), raft.NewInmemSnapshotStore()}
	}
	config := raft.DefaultConfig()
	config.LocalID, config.Logger = raft.ServerID(name), hclog.NewNullLogger()
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = timeout, timeout, timeout
	config.CommitTimeout, config.MaxAppendEntries, config.TrailingLogs = time.Second, 1, 1
	n := &node{InmemStore: c.disks[name].store, name: name, cluster: c, inbox: make(chan raft.RPC), stopped: make(chan struct{})}
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if cause := recover(); cause != nil {
			c.harm = fmt.Errorf("node %s cannot recover its log: %v", name, cause)
			return
		}
		c.nodes[name] = n
	}()
	var err error
	n.raft, err = raft.NewRaft(config, n, n, n.InmemStore, c.disks[name].snapshots, n)
	c.must(err)
}

func (c *cluster) stop(name string) {
	c.mu.Lock()
	n := c.nodes[name]
	delete(c.nodes, name)
	c.mu.Unlock()
	if n != nil {
		close(n.stopped)
		c.must(n.raft.Shutdown().Error())
	}
}

func (c *cluster) restart(name string) {
	c.stop(name)
	c.start(name)
}

func (c *cluster) setTrailingLogs(name string, count uint64) {
	config := c.nodes[name].raft.ReloadableConfig()
	config.TrailingLogs = count
	c.must(c.nodes[name].raft.ReloadConfig(config))
}

// route returns the node that receives a request, or nil if the request is lost.
func (c *cluster) route(from *node, to string, request any) *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	connected := slices.ContainsFunc(c.groups, func(group string) bool {
		return strings.Contains(group, from.name) && strings.Contains(group, to)
	})
	if !connected || c.nodes[from.name] != from || c.drops != nil && c.drops(to, request) {
		return nil
	}
	return c.nodes[to]
}

// partition connects the nodes within each group and isolates all others.
func (c *cluster) partition(groups ...string) { c.partitionDropping(nil, groups...) }

// partitionDropping is like partition, but also drops some AppendEntries requests.
func (c *cluster) partitionDropping(drops func(to string, request *raft.AppendEntriesRequest) bool, groups ...string) {
	c.mu.Lock()
	c.groups = groups
	c.drops = func(to string, request any) bool {
		entries, isAppend := request.(*raft.AppendEntriesRequest)
		return isAppend && drops != nil && drops(to, entries)
	}
	c.mu.Unlock()
	c.settle()
}

// campaign has a node start one election, in which it reaches only the voters. No entries are
// replicated until the next call of partition.
func (c *cluster) campaign(name, voters string) {
	c.partitionDropping(func(string, *raft.AppendEntriesRequest) bool { return true }, name+voters)
	if c.nodes[name].raft.State() == raft.Candidate { // a candidate would ignore the request
		c.restart(name)
	}
	_, err := c.nodes[name].receive(&raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, nil)
	c.must(err)
	c.settle()
}

// elect is like campaign, but tries a second term if the voters have already voted in the first.
func (c *cluster) elect(name, voters string) {
	c.campaign(name, voters)
	if c.nodes[name].raft.State() != raft.Leader {
		c.campaign(name, voters)
	}
}

// write submits commands to a node, which may or may not acknowledge them.
func (c *cluster) write(name string, commands ...string) {
	for _, command := range commands {
		future := c.nodes[name].raft.Apply([]byte(command), 0)
		go func() {
			if future.Error() == nil {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.acknowledged = append(c.acknowledged, command)
			}
		}()
	}
	c.settle()
}

// add starts a new node and asks the leader to make it a voter.
func (c *cluster) add(leader, name string) {
	c.start(name)
	c.nodes[leader].raft.AddVoter(raft.ServerID(name), raft.ServerAddress(name), 0, time.Second)
	c.settle()
}

// remove asks the leader to remove a node. The leader may refuse.
func (c *cluster) remove(leader, name string) {
	c.nodes[leader].raft.RemoveServer(raft.ServerID(name), 0, time.Second)
	c.settle()
}

// snapshot has a node take a snapshot, and writes commands while that is in progress.
func (c *cluster) snapshot(name string, commands ...string) {
	future := c.nodes[name].raft.Snapshot()
	time.Sleep(snapshotTime / 10)
	c.write(name, commands...)
	c.must(future.Error())
}

// apply appends a command to a node's state, and records harm if another node applied a
// different one at that position.
func (c *cluster) apply(n *node, command string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.state = append(n.state, command)
	if len(n.state) > len(c.applied) {
		c.applied = append(c.applied, command)
	}
	if want := c.applied[:len(n.state)]; c.harm == nil && !slices.Equal(n.state, want) {
		c.harm = fmt.Errorf("states diverge: node %s applied %v after %v was committed", n.name, n.state, want)
	}
}

func (c *cluster) observed() (acknowledged []string, harm error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.acknowledged), c.harm
}

// finish connects a quorum and returns the harm: states have diverged, the quorum cannot elect a
// leader or commit, or its leader lacks an acknowledged write.
func (c *cluster) finish(quorum string) error {
	c.partition(quorum)
	if _, harm := c.observed(); harm != nil {
		return harm
	}
	leader := c.awaitLeader(quorum)
	if leader == nil {
		return fmt.Errorf("no progress: the quorum %q elects no leader", quorum)
	}
	c.write(leader.name, "final")
	acknowledged, harm := c.observed()
	if !slices.Contains(acknowledged, "final") {
		return fmt.Errorf("no progress: the quorum %q commits nothing", quorum)
	}
	for _, command := range acknowledged {
		if !slices.Contains(leader.commands(), command) {
			return fmt.Errorf("lost write: leader %s lacks the acknowledged command %q", leader.name, command)
		}
	}
	return harm
}

// awaitLeader waits for up to 20 election timeouts, and returns nil if there is still no leader.
func (c *cluster) awaitLeader(group string) *node {
	for range 20 * timeout / stepTime {
		for name := range strings.SplitSeq(group, "") {
			if n := c.nodes[name]; n.raft.State() == raft.Leader {
				return n
			}
		}
		c.settle()
	}
	return nil
}
