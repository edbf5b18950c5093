package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var errDown = errors.New("process or connection is down")

type inode struct{ data, synced []byte }

// memDisk keeps what a process sees apart from what survives a power loss.
type memDisk struct {
	mu             sync.Mutex
	names, durable map[string]*inode
	slow           map[string]time.Duration // how long creating a file takes
}

// powerLoss keeps the synced names and data. A torn fragment replaces any unsynced data.
func (d *memDisk) powerLoss() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.names = maps.Clone(d.durable)
	for _, f := range d.names {
		f.data = slices.Clone(f.data[:min(len(f.data), len(f.synced)+11)])
		f.synced = f.data
	}
}

// mount is one process's access to a memDisk. It fails once the process has stopped.
type mount struct {
	*memDisk
	ctx context.Context
}

func (m mount) do(f func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() != nil {
		return errDown
	}
	f()
	return nil
}

func (m mount) ReadFile(name string) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f := m.names[name]; f != nil {
		return slices.Clone(f.data), nil
	}
	return nil, fs.ErrNotExist
}

func (m mount) Create(name string) (File, error) {
	var delay time.Duration
	m.do(func() { delay = m.slow[name] })
	time.Sleep(delay)
	f := &inode{}
	return memFile{m, f}, m.do(func() { m.names[name] = f })
}

func (m mount) Rename(from, to string) error {
	return m.do(func() {
		m.names[to] = m.names[from]
		delete(m.names, from)
	})
}

func (m mount) SyncDir() error { return m.do(func() { m.durable = maps.Clone(m.names) }) }

type memFile struct {
	m mount
	*inode
}

func (f memFile) Write(p []byte) (int, error) {
	return len(p), f.m.do(func() { f.data = append(f.data, p...) })
}
func (f memFile) Sync() error  { return f.m.do(func() { f.synced = f.data }) }
func (f memFile) Close() error { return nil }

// A message is a request, or the reply to one. A rule sees the request's body in both cases.
type message struct {
	from, to, method string
	isReply          bool
	body             any
}

// A rule returns how long a message is delayed.
type rule func(message) time.Duration

// lost is a delay that outlasts the connection.
const lost = time.Hour

type process struct {
	*Node
	stop context.CancelFunc
}

// cluster runs the nodes a, b and c. Election timers fire only when a test calls timeout.
type cluster struct {
	t     *testing.T
	bug   Bug
	disks map[string]*memDisk
	skew  map[string]*atomic.Int64

	mu    sync.Mutex
	procs map[string]process
	rule  rule
	harms []string
}

var members = []string{"a", "b", "c"}

const testSnapshotEntries = 100

func newCluster(t *testing.T, bug Bug) *cluster {
	c := &cluster{t: t, bug: bug, disks: map[string]*memDisk{}, skew: map[string]*atomic.Int64{}, procs: map[string]process{}}
	for _, id := range members {
		c.disks[id] = &memDisk{names: map[string]*inode{}}
		c.skew[id] = new(atomic.Int64)
	}
	c.heal()
	c.start(members...)
	t.Cleanup(func() {
		c.kill(members...)
		time.Sleep(2 * lost)
	})
	return c
}

func (c *cluster) harm(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.harms = append(c.harms, fmt.Sprintf(format, args...))
}

func (c *cluster) node(id string) process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.procs[id]
}

func (c *cluster) start(ids ...string) {
	for _, id := range ids {
		ctx, stop := context.WithCancel(context.Background())
		n, err := Start(ctx, Config{
			ID:              id,
			Peers:           slices.DeleteFunc(slices.Clone(members), func(p string) bool { return p == id }),
			Disk:            mount{c.disks[id], ctx},
			Network:         link{c, id, ctx},
			SnapshotEntries: testSnapshotEntries,
			Bug:             c.bug,
			ElectionTimeout: func() time.Duration { return time.Hour },
			WallClock:       func() time.Time { return time.Now().Round(0).Add(time.Duration(c.skew[id].Load())) },
			Logf:            func(format string, args ...any) { c.t.Logf(id+": "+format, args...) },
			Fatal: func(err error) {
				if ctx.Err() == nil {
					c.harm("crash of %s: %v", id, err)
				}
				stop()
				runtime.Goexit()
			},
		})
		if err != nil {
			c.harm("%s cannot start: %v", id, err)
			stop()
			continue
		}
		c.mu.Lock()
		c.procs[id] = process{n, stop}
		c.mu.Unlock()
	}
}

func (c *cluster) kill(ids ...string) {
	for _, id := range ids {
		c.node(id).stop()
	}
	synctest.Wait()
}

func (c *cluster) powerLoss(ids ...string) {
	c.kill(ids...)
	for _, id := range ids {
		c.disks[id].powerLoss()
	}
}

func (c *cluster) setRule(r rule) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rule = r
}

// drop loses exactly the messages that satisfy match.
func (c *cluster) drop(match func(message) bool) {
	c.setRule(func(m message) time.Duration {
		if match(m) {
			return lost
		}
		return 0
	})
}

func (c *cluster) heal()             { c.drop(func(message) bool { return false }) }
func (c *cluster) isolate(id string) { c.drop(func(m message) bool { return m.involves(id) }) }

func (m message) involves(id string) bool { return m.from == id || m.to == id }

func (m message) hasEntries() bool {
	req, ok := m.body.(appendRequest)
	return ok && len(req.Entries) > 0
}

// link is one process's access to the network. Each message takes at least a millisecond.
type link struct {
	c    *cluster
	from string
	ctx  context.Context
}

func (c *cluster) transmit(m message) bool {
	c.mu.Lock()
	delay := c.rule(m)
	c.mu.Unlock()
	time.Sleep(time.Millisecond + delay)
	return delay < lost
}

func (l link) Call(ctx context.Context, to, method string, req, reply any) error {
	if l.ctx.Err() != nil {
		return errDown
	}
	body, done := encode(req), make(chan []byte, 1)
	go func() {
		defer close(done)
		if !l.c.transmit(message{l.from, to, method, false, req}) {
			return
		}
		if n := l.c.node(to); n.ctx.Err() == nil {
			out, err := n.Handle(n.ctx, method, body)
			if err == nil && n.ctx.Err() == nil && l.c.transmit(message{to, l.from, method, true, req}) {
				done <- out
			}
		}
	}()
	select {
	case out, ok := <-done:
		if !ok {
			return errDown
		}
		return json.Unmarshal(out, reply)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// timeout gives a node the shortest legal election timeout, and waits for its campaign.
func (c *cluster) timeout(id string) {
	n := c.node(id)
	term := n.Status().Term
	for range 100 {
		n.locked(func() { n.timeout = electionMin })
		time.Sleep(tickInterval)
		if n.Status().Term > term {
			break
		}
	}
	time.Sleep(10 * time.Millisecond)
}

// tryElect lets a node campaign up to three times, and reports whether it won.
func (c *cluster) tryElect(id string) bool {
	for range 3 {
		if c.timeout(id); c.node(id).Status().Leading {
			return true
		}
	}
	return false
}

// elect lets the nodes campaign in order, and returns the first that wins.
func (c *cluster) elect(ids ...string) string {
	c.t.Helper()
	for _, id := range ids {
		if c.tryElect(id) {
			return id
		}
	}
	c.t.Fatalf("none of %v was elected", ids)
	return ""
}

func (c *cluster) do(id string, cmd Command) (Result, error) {
	n := c.node(id)
	return n.Do(n.ctx, cmd)
}

// write must be acknowledged.
func (c *cluster) write(id, key, value string) {
	c.t.Helper()
	if _, err := c.do(id, Command{Op: opWrite, Key: key, Value: value}); err != nil {
		c.t.Fatalf("write of %s through %s: %v", key, id, err)
	}
}

func (c *cluster) load(id string, writes int) {
	for i := range writes {
		c.write(id, "load", fmt.Sprint(i))
	}
}

// writeAsync starts a write. The result becomes true if the write is acknowledged.
func (c *cluster) writeAsync(id, key, value string) *atomic.Bool {
	acked := new(atomic.Bool)
	go func() {
		_, err := c.do(id, Command{Op: opWrite, Key: key, Value: value})
		acked.Store(err == nil)
	}()
	synctest.Wait()
	return acked
}

// expect records harm if a read succeeds with a value other than want, the only linearizable one.
func (c *cluster) expect(id, key, want string) {
	if res, err := c.do(id, Command{Op: opRead, Key: key}); err == nil && res.Value != want {
		c.harm("wrong read at %s: %s is %q, want %q", id, key, res.Value, want)
	}
}
