package sim

import (
	"context"
	"io"
	"iter"
	"math/rand/v2"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"weak"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// All nodes share these.
var (
	globalMutex     sync.Mutex
	sharedMutex     sync.Mutex
	sharedRWMutex   sync.RWMutex
	sharedSemaphore = make(chan struct{}, 1)
)

// However a goroutine waits, it never runs again, and what it refers to is freed.
func TestMainKill(t *testing.T) {
	var ran int
	var memory weak.Pointer[[1 << 20]byte]
	release := func() {}
	simulateMain(t, 1, func(p cluster.Place) error {
		state := new(struct {
			group  sync.WaitGroup
			mutex  sync.Mutex
			memory *[1 << 20]byte
		})
		state.memory = new([1 << 20]byte)
		memory = weak.Make(state.memory)
		channel, cond := make(chan int), sync.NewCond(new(sync.Mutex))
		release = func() { close(channel); cond.Broadcast() }
		state.group.Add(1)
		state.mutex.Lock()
		listener, err := net.Listen("tcp", p.Listen)
		if err != nil {
			return err
		}
		accept := func() { _, _ = listener.Accept() }
		for _, wait := range []func(){
			func() { time.Sleep(2 * time.Second) },
			func() { <-channel },
			func() { <-time.After(2 * time.Second) },
			func() {
				select {
				case <-channel:
				case <-time.NewTicker(2 * time.Second).C:
				}
			},
			func() { cond.L.Lock(); cond.Wait() },
			func() {
				next, _ := iter.Pull(func(func(int) bool) { <-channel })
				next()
			},
			func() { runtime.LockOSThread(); <-channel },
			state.group.Wait, state.group.Wait, state.mutex.Lock, state.mutex.Lock, accept, accept,
		} {
			go func() {
				defer func() { ran++; runtime.KeepAlive(state) }()
				wait()
			}()
		}
		time.AfterFunc(2*time.Second, func() { ran++; runtime.KeepAlive(state) })
		select {}
	}, func(t *testing.T, c *mainCluster) {
		must(t, c.Kill(t.Context(), "n1"))
		release()
		time.Sleep(5 * time.Second)
		runtime.GC()
		if ran != 0 || memory.Value() != nil {
			t.Errorf("%d goroutines ran after the kill; memory freed: %v", ran, memory.Value() == nil)
		}
	})
}

// Nodes contend for process-wide locks, and are killed at random moments, some while paused.
func TestMainKillWithSharedLocks(t *testing.T) {
	for seed := range uint64(8) {
		progress, holders := map[cluster.Node]*[4]int{}, map[cluster.Node]int{}
		overlaps := 0
		simulateMainSeed(t, seed, 3, func(p cluster.Place) error {
			done := new([4]int)
			progress[p.Node] = done
			work := func() { time.Sleep(rand.N(3 * time.Millisecond)) }
			for i, step := range []func(){
				func() {
					sharedMutex.Lock()
					defer sharedMutex.Unlock()
					holders[p.Node]++
					overlaps += holders["n1"] + holders["n2"] + holders["n3"] - 1
					work()
					holders[p.Node]--
				},
				func() { sharedRWMutex.Lock(); defer sharedRWMutex.Unlock(); work() },
				func() { sharedRWMutex.RLock(); defer sharedRWMutex.RUnlock(); work() },
				func() { sharedSemaphore <- struct{}{}; work(); <-sharedSemaphore },
			} {
				for range 2 {
					go func() {
						for ; ; done[i]++ {
							step()
						}
					}()
				}
			}
			select {}
		}, func(t *testing.T, c *mainCluster) {
			random := rand.New(rand.NewPCG(seed, 0))
			for range 100 {
				node := c.Nodes()[random.IntN(3)]
				if random.IntN(3) == 0 {
					must(t, c.Pause(t.Context(), node))
					time.Sleep(below(random, 10*time.Millisecond))
				}
				holders[node] = 0
				must(t, c.Kill(t.Context(), node))
				must(t, c.Start(t.Context(), node))
				time.Sleep(below(random, 10*time.Millisecond))
			}
			time.Sleep(time.Second)
			for node, done := range progress {
				if min(done[0], done[1], done[2], done[3]) < 10 || overlaps != 0 {
					t.Errorf("seed %d: %s made progress %v; %d overlaps", seed, node, *done, overlaps)
				}
			}
		})
		if !sharedMutex.TryLock() || !sharedRWMutex.TryLock() || len(sharedSemaphore) != 0 {
			t.Fatalf("seed %d: a lock is still held", seed)
		}
		sharedMutex.Unlock()
		sharedRWMutex.Unlock()
	}
}

func TestMainKillClosesConnections(t *testing.T) {
	simulateMain(t, 1, serveEcho, func(t *testing.T, c *mainCluster) {
		conn, err := net.Dial("tcp", c.Address("n1"))
		must(t, err)
		defer conn.Close()
		c.restart(t, "n1") // it can bind its port again
		if _, err := conn.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("got %v, want the end of the stream", err)
		}
		must(t, echo(c.Address("n1")))
	})
}

func TestMainLeftoverClients(t *testing.T) {
	wantProcesses(t)
	must(t, World().Live(t.Context(), 1, t.TempDir(), func(ctx context.Context, dir string, _ func(func())) {
		c, err := World().Build(ctx, cluster.Spec{Nodes: cluster.Names(1), Logs: dir, Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Main: serveEcho}
		}})
		if err != nil {
			t.Error(err)
			return
		}
		defer c.Close()
		for range 2 {
			go func() {
				sharedMutex.Lock()
				for range time.Tick(time.Second) {
				}
			}()
		}
	}))
	if !sharedMutex.TryLock() {
		t.Fatal("the mutex is still locked")
	}
	sharedMutex.Unlock()
}

func TestMainSpins(t *testing.T) {
	var spun time.Duration
	simulateMain(t, 1, func(cluster.Place) error {
		runtime.GOMAXPROCS(4)
		var done atomic.Bool
		began := time.Now()
		time.AfterFunc(100*time.Millisecond, func() { done.Store(true) })
		for !done.Load() {
			runtime.Gosched()
		}
		spun = time.Since(began)
		select {}
	}, func(*testing.T, *mainCluster) {})
	if spun.Round(10*time.Millisecond) != 100*time.Millisecond || runtime.GOMAXPROCS(0) != 1 {
		t.Errorf("spun for %v, and GOMAXPROCS is %d", spun, runtime.GOMAXPROCS(0))
	}
}

// Some seeds delay goroutines before they lock, so that timers can fire in the middle of a computation.
func TestMainStalls(t *testing.T) {
	stalled := map[bool]int{}
	for seed := range uint64(16) {
		var took time.Duration
		simulateMainSeed(t, seed, 1, func(cluster.Place) error {
			var mutex sync.Mutex
			began := time.Now()
			for range 10_000 {
				mutex.Lock()
				mutex.Unlock() //nolint:staticcheck // Only the locking matters.
			}
			took = time.Since(began)
			select {}
		}, func(*testing.T, *mainCluster) { stalled[took > 0]++ })
	}
	if stalled[true] == 0 || stalled[false] == 0 {
		t.Errorf("seeds by whether they stalled: %v", stalled)
	}
}
