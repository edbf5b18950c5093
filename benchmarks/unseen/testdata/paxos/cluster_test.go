package main

import (
	"io"
	"io/fs"
	"log"
	"maps"
	"os"
	"slices"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	log.SetOutput(io.Discard)
	os.Exit(m.Run())
}

type memFile struct {
	disk   *memDisk
	data   []byte
	synced int
}

func (f *memFile) Write(p []byte) (int, error) { f.data = append(f.data, p...); return len(p), nil }
func (f *memFile) Close() error                { return nil }

func (f *memFile) Sync() error {
	if f.disk.failing() {
		return fs.ErrInvalid
	}
	f.synced = len(f.data)
	return nil
}

// A memDisk keeps only synced data and names through a power loss.
type memDisk struct {
	names, durable map[string]*memFile
	failIn         int // if positive, the sync that will fail, counted from 1
}

func (d *memDisk) failing() bool {
	d.failIn--
	return d.failIn == 0
}

func (d *memDisk) read(name string) ([]byte, error) {
	if f := d.names[name]; f != nil {
		return slices.Clone(f.data), nil
	}
	return nil, fs.ErrNotExist
}

func (d *memDisk) open(name string, flag int) (file, error) {
	if d.names[name] == nil || flag&os.O_TRUNC != 0 {
		d.names[name] = &memFile{disk: d}
	}
	return d.names[name], nil
}

func (d *memDisk) rename(from, to string) error {
	d.names[to] = d.names[from]
	delete(d.names, from)
	return nil
}

func (d *memDisk) syncDir() error {
	if d.failing() {
		return fs.ErrInvalid
	}
	d.durable = maps.Clone(d.names)
	return nil
}

// losePower keeps at most torn unsynced bytes of each file.
func (d *memDisk) losePower(torn int) {
	d.names = maps.Clone(d.durable)
	for _, f := range d.names {
		f.synced = min(len(f.data), f.synced+torn)
		f.data = f.data[:f.synced]
	}
}

// A link is one direction between two nodes. It delivers in order.
type link struct {
	queue     []message
	cut, held bool
}

// A host is the network, clock and disk of one node, which is nil while it is down.
type host struct {
	*node
	cluster *cluster
	links   []link
	files   *memDisk
	skew    time.Duration
}

func (h *host) monotonic() time.Duration { return h.cluster.now }
func (h *host) wall() time.Duration      { return 1000*time.Hour + h.cluster.now + h.skew }

func (h *host) send(to int, m message) {
	if l := &h.links[to]; !l.cut {
		l.queue = append(l.queue, m)
	}
}

// A cluster runs on the test's goroutine. A node's timers fire only when the
// test ticks it, so the test decides which node campaigns.
type cluster struct {
	t     *testing.T
	bug   bug
	now   time.Duration
	hosts []*host
	acked map[string]string
}

const testCheckpointSlots = 16

func newCluster(t *testing.T, size int, b bug) *cluster {
	c := &cluster{t: t, bug: b, acked: map[string]string{}}
	for i := range size {
		d := &memDisk{names: map[string]*memFile{}, durable: map[string]*memFile{}}
		c.hosts = append(c.hosts, &host{cluster: c, links: make([]link, size), files: d})
		c.restart(i)
	}
	return c
}

func (c *cluster) kill(i int) { c.hosts[i].node = nil }

func (c *cluster) restart(i int) {
	h := c.hosts[i]
	h.files.failIn = 0
	n, err := openNode(config{id: i, size: len(h.links), checkpointSlots: testCheckpointSlots, bug: c.bug, disk: h.files, net: h, clock: h})
	if err != nil {
		c.t.Fatal(err)
	}
	h.node = n
}

func (c *cluster) link(from, to int) *link { return &c.hosts[from].links[to] }

func (c *cluster) cut(a int, others ...int) {
	for _, b := range others {
		*c.link(a, b), *c.link(b, a) = link{cut: true}, link{cut: true}
	}
}

func (c *cluster) join(a int, others ...int) {
	for _, b := range others {
		c.link(a, b).cut, c.link(b, a).cut = false, false
	}
}

// deliver passes on the first message of a link, and reports whether there was one.
func (c *cluster) deliver(from, to int) bool {
	l := c.link(from, to)
	if l.held || len(l.queue) == 0 {
		return false
	}
	m := l.queue[0]
	l.queue = l.queue[1:]
	if n := c.hosts[to].node; n != nil {
		n.receive(m)
	}
	return true
}

// flush runs a node's pending disk work. The node exits if a sync fails.
func (c *cluster) flush(i int) bool {
	n := c.hosts[i].node
	if n == nil || len(n.wake) == 0 {
		return false
	}
	<-n.wake
	if n.flush() != nil {
		c.kill(i)
	}
	return true
}

// settle runs the cluster until it is idle. The network is faster than the disks.
func (c *cluster) settle() {
	for busy := true; busy; {
		busy = false
		for from := range c.hosts {
			for to := range c.hosts {
				for c.deliver(from, to) {
					busy = true
				}
			}
		}
		if !busy {
			for i := range c.hosts {
				busy = c.flush(i) || busy
			}
		}
	}
}

func (c *cluster) tick(i int, after time.Duration) {
	c.now += after
	c.hosts[i].tick()
	c.settle()
}

// timeOut fires node i's takeover timer.
func (c *cluster) timeOut(i int) { c.tick(i, 2*takeoverTimeout) }

func (c *cluster) elect(i int) {
	c.t.Helper()
	for range 10 {
		c.timeOut(i)
		if n := c.hosts[i]; n.holdsLease() && n.lead.confirmed == n.lead.beats {
			return
		}
	}
	c.t.Fatalf("node %d was not elected", i)
}

// collect ends a call and returns its result, if it has one.
func (c *cluster) collect(i int, call *call) (result, bool) {
	defer c.hosts[i].finish(call)
	select {
	case r := <-call.done:
		if r.OK && call.command.Op != opRead {
			c.acked[call.command.Key] = call.command.Value
		}
		return r, true
	default:
		return result{}, false
	}
}

func (c *cluster) try(i int, cmd command) (result, bool) {
	call := c.hosts[i].begin(cmd)
	c.settle()
	return c.collect(i, call)
}

func put(key, value string) command { return command{Op: opWrite, Key: key, Value: value} }
func get(key string) command        { return command{Op: opRead, Key: key} }

func (c *cluster) write(i int, key, value string) {
	c.t.Helper()
	if r, ok := c.try(i, put(key, value)); !ok || !r.OK {
		c.t.Fatalf("the write of %s through node %d was not acknowledged", key, i)
	}
}

// misreads reports whether node i answers a read with anything but the last acknowledged value.
func (c *cluster) misreads(i int, key string) bool {
	r, ok := c.try(i, get(key))
	want, written := c.acked[key]
	return ok && written && r.Value != want
}

// heal removes all faults and elects node 0.
func (c *cluster) heal() {
	for i, h := range c.hosts {
		for to := range h.links {
			h.links[to].cut, h.links[to].held = false, false
		}
		h.files.failIn = 0
		if h.node == nil {
			c.restart(i)
		}
	}
	c.settle()
	c.elect(0)
	c.tick(0, resendInterval)
}
