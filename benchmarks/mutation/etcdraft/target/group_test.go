package target

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// maxDeliveries ends an exchange of messages that would never end by itself.
const maxDeliveries = 500

// A group is a cluster of replicas that only does what a script says. Messages stay in flight until
// the script delivers or drops them. The group records the first harm that it sees: a read that
// lacks an acknowledged element, replicas that applied different elements, or a lack of progress.
type group struct {
	t        *testing.T
	settings settings
	founders []uint64
	nodes    map[uint64]*replica
	disks    map[uint64]disk
	inFlight []pb.Message

	added        int64   // the last element submitted
	acknowledged []int64 // elements
	applied      []int64 // the longest sequence of elements that a replica applied
	harm         error
}

// script returns a script that runs schedule on a group of the given size, in which n1 leads and
// has committed its first entry, at index 2, everywhere.
func script(size uint64, values map[string]string, schedule func(*group)) mutant.Script {
	return func(t *testing.T) error {
		g := &group{t: t, nodes: map[uint64]*replica{}, disks: map[uint64]disk{}}
		var err error
		g.settings, err = parseSettings(values)
		g.must(err)
		for id := range size {
			g.founders, g.disks[id+1] = append(g.founders, id+1), disk{}
		}
		for _, id := range g.founders {
			g.restart(id)
		}
		g.elect(1, g.founders...)
		g.deliver(all)
		schedule(g)
		return g.harm
	}
}

func (g *group) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *group) harmed(format string, args ...any) {
	if g.harm == nil {
		g.harm = fmt.Errorf(format, args...)
	}
}

// process lets a replica act on its input, and compares its state with that of the others.
func (g *group) process(id uint64) {
	g.must(g.nodes[id].process())
	elements := g.nodes[id].state.elements
	if n := min(len(elements), len(g.applied)); !slices.Equal(elements[:n], g.applied[:n]) {
		g.harmed("n%d applied the elements %v, but another node applied %v", id, elements, g.applied)
	} else if len(elements) > n {
		g.applied = slices.Clone(elements)
	}
}

// restart cuts the power to a node, if it runs, and starts it.
func (g *group) restart(id uint64) {
	for _, file := range g.disks[id] {
		file.data = file.data[:file.synced]
	}
	var err error
	g.nodes[id], err = openReplica(id, g.founders, g.settings, g.disks[id], io.Discard, func(m pb.Message) {
		g.inFlight = append(g.inFlight, m)
	})
	g.must(err)
	g.process(id)
}

// A filter selects messages.
type filter func(pb.Message) bool

func all(pb.Message) bool { return true }

func among(ids ...uint64) filter {
	return func(m pb.Message) bool { return slices.Contains(ids, m.From) && slices.Contains(ids, m.To) }
}

func sent(from, to uint64) filter {
	return func(m pb.Message) bool { return m.From == from && m.To == to }
}

func (f filter) ofType(types ...pb.MessageType) filter {
	return func(m pb.Message) bool { return f(m) && slices.Contains(types, m.Type) }
}

// deliverOne delivers the oldest selected message, and reports whether there was one.
func (g *group) deliverOne(f filter) bool {
	i := slices.IndexFunc(g.inFlight, f)
	if i < 0 {
		return false
	}
	m := g.inFlight[i]
	g.inFlight = slices.Delete(g.inFlight, i, i+1)
	_ = g.nodes[m.To].Step(m) // It rejects responses from former members.
	g.process(m.To)
	return true
}

// deliver delivers the selected messages, including those that are sent meanwhile.
func (g *group) deliver(f filter) {
	for i := 0; i < maxDeliveries && g.deliverOne(f); i++ {
	}
}

func (g *group) drop(f filter) { g.inFlight = slices.DeleteFunc(g.inFlight, f) }

// tick makes a leader send heartbeats.
func (g *group) tick(id uint64) {
	g.nodes[id].tick()
	g.process(id)
}

// campaign starts an election as if every follower's election timeout had passed.
func (g *group) campaign(id uint64) {
	for _, other := range g.founders {
		g.must(g.nodes[other].ForgetLeader())
	}
	g.must(g.nodes[id].Campaign())
	g.process(id)
}

// elect lets a node ask the voters, twice if it first has to learn their term. It delivers no entries.
func (g *group) elect(id uint64, voters ...uint64) {
	votes := among(append([]uint64{id}, voters...)...).ofType(pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgVote, pb.MsgVoteResp)
	for i := 0; i < 2 && g.nodes[id].BasicStatus().RaftState != raft.StateLeader; i++ {
		g.campaign(id)
		g.deliver(votes)
	}
}

// submit sends a request to a node. The result becomes true when the request succeeds.
func (g *group) submit(id uint64, req request, succeeded func(values []int64)) *bool {
	ok := new(bool)
	g.nodes[id].submit(req, func(r response) {
		*ok = r.outcome == done
		if *ok {
			succeeded(r.values)
		}
	})
	g.process(id)
	return ok
}

// add submits the next element: 1, 2 and so on.
func (g *group) add(id uint64) *bool {
	g.added++
	element := g.added
	return g.submit(id, request{op: opAdd, value: element}, func([]int64) { g.acknowledged = append(g.acknowledged, element) })
}

// read submits a read, which must return every element that is acknowledged by now.
func (g *group) read(id uint64) *bool {
	want := slices.Clone(g.acknowledged)
	return g.submit(id, request{op: opElements}, func(got []int64) {
		if slices.ContainsFunc(want, func(element int64) bool { return !slices.Contains(got, element) }) {
			g.harmed("a read on n%d returned %v after %v were acknowledged", id, got, want)
		}
	})
}

// commitUnannounced commits an element on a leader and a follower. The follower receives all its
// new entries at once, and does not learn that they are committed.
func (g *group) commitUnannounced(leader, follower uint64) {
	g.t.Helper()
	pair := among(leader, follower)
	acknowledged := g.add(leader)
	g.drop(pair)
	g.tick(leader)
	for !*acknowledged {
		if !g.deliverOne(pair) {
			g.t.Fatalf("n%d did not commit with n%d", leader, follower)
		}
	}
	g.drop(pair)
}

// takeOver drops all messages, elects a leader, and reads from it. No other node than the voters takes part.
func (g *group) takeOver(id uint64, voters ...uint64) (served bool) {
	g.drop(all)
	g.elect(id, voters...)
	read := g.read(id)
	g.deliver(among(append([]uint64{id}, voters...)...))
	return *read
}

// requireTakeOver is takeOver for a node that can win, with or without the mutant.
func (g *group) requireTakeOver(id uint64, voters ...uint64) {
	g.t.Helper()
	if !g.takeOver(id, voters...) && g.harm == nil {
		g.t.Fatalf("n%d did not take over", id)
	}
}

// requireProgress delivers every message for many heartbeats of n1. The follower must then serve a read.
func (g *group) requireProgress(follower uint64) {
	const heartbeats = 20
	read := g.read(follower)
	for range heartbeats {
		g.tick(1)
		g.deliver(all)
	}
	if !*read {
		g.harmed("n%d is still at index %d of %d after %d heartbeats without faults", follower, g.nodes[follower].applied, g.nodes[1].applied, heartbeats)
	}
}

// A disk is a cluster.Disk for files that are only appended to. Names are durable at once.
type disk map[string]*content

type content struct {
	data   []byte
	synced int
}

type file struct {
	cluster.File // nil, because a replica neither seeks nor truncates
	content      *content
	reader       *bytes.Reader
}

func (d disk) Open(name string, flags int) (cluster.File, error) {
	if d[name] == nil && flags&os.O_CREATE == 0 {
		return nil, fs.ErrNotExist
	}
	if d[name] == nil || flags&os.O_TRUNC != 0 {
		d[name] = &content{}
	}
	return file{content: d[name], reader: bytes.NewReader(d[name].data)}, nil
}

func (d disk) Rename(from, to string) error { d[to] = d[from]; return d.Remove(from) }
func (d disk) Remove(name string) error     { delete(d, name); return nil }
func (d disk) Sync() error                  { return nil }

func (f file) Read(p []byte) (int, error) { return f.reader.Read(p) }
func (f file) Sync() error                { f.content.synced = len(f.content.data); return nil }
func (f file) Close() error               { return nil }

func (f file) Write(p []byte) (int, error) {
	f.content.data = append(f.content.data, p...)
	return len(p), nil
}
