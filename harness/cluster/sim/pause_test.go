package sim

import (
	"context"
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func wantPauses(t *testing.T) {
	testtier.NeedsPatchedRuntime(t, canPause())
}

// Without its runtime, a pause is refused, and harms nothing.
func TestUnpaused(t *testing.T) {
	if canPause() == nil {
		t.Skip("nodes can be paused")
	}
	simulate(t, 1, serve, func(t *testing.T, c *simulation, _ string) {
		if err := c.Pause(t.Context(), "n1"); !errors.Is(err, errors.ErrUnsupported) || c.State("n1") != cluster.Running {
			t.Errorf("it is %s, %v", c.State("n1"), err)
		}
		must(t, greet(c.Dial, c.Address("n1")))
	})
}

// A counter does something each millisecond, in every way in which goroutines begin and wait.
type counter struct {
	done []time.Time // as the node's clock tells it
	mu   sync.Mutex
}

func (c *counter) run(ctx context.Context, e cluster.Env) error {
	count := func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		time.Sleep(10 * time.Microsecond) // so that others wait for the lock
		c.done = append(c.done, e.Now())
	}
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		for ctx.Err() == nil {
			count()
			time.Sleep(time.Millisecond)
		}
	})
	var again func()
	again = func() {
		defer all.Done()
		count()
		if ctx.Err() == nil {
			all.Add(1)
			time.AfterFunc(time.Millisecond, again)
		}
	}
	all.Add(1)
	go again()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			all.Go(count)
		}
	}
}

// A paused node does nothing, while time passes and the others go on. Afterwards its clock has
// jumped.
func TestPause(t *testing.T) {
	wantPauses(t)
	counters := map[cluster.Node]*counter{"n1": {}, "n2": {}}
	simulate(t, 2, func(ctx context.Context, e cluster.Env) error { return counters[e.Place.Node].run(ctx, e) }, func(t *testing.T, c *simulation, _ string) {
		for i := range 20 {
			time.Sleep(10*time.Millisecond + time.Duration(i)*101*time.Microsecond)
			must(t, c.Pause(t.Context(), "n1"))
			must(t, c.Pause(t.Context(), "n1")) // does nothing
			from := time.Now()
			paused, other := len(counters["n1"].done), len(counters["n2"].done)
			time.Sleep(time.Second)
			if did := len(counters["n1"].done) - paused; did > 0 || c.State("n1") != cluster.Paused {
				t.Errorf("a node that is %s has done something %d times", c.State("n1"), did)
			}
			if did := len(counters["n2"].done) - other; did < 2000 {
				t.Errorf("meanwhile, the other one has done something %d times", did)
			}
			must(t, c.Resume(t.Context(), "n1"))
			must(t, c.Resume(t.Context(), "n1"))
			time.Sleep(10 * time.Millisecond)
			if did := counters["n1"].done[paused:]; len(did) < 20 || did[0].Sub(from) < time.Second || c.State("n1") != cluster.Running {
				t.Errorf("then it is %s, and has done something at %v", c.State("n1"), did)
			}
		}
	})
}

// What is sent to a paused node is read when it goes on. Who waits for an answer gives up in
// time: no lock that it needs was held by who was stopped, however much that one had to do.
func TestPauseUnderLoad(t *testing.T) {
	wantPauses(t)
	const nodes, clients = 3, 9
	simulate(t, nodes, serve, func(t *testing.T, c *simulation, _ string) {
		end := time.Now().Add(10 * time.Second)
		var asking sync.WaitGroup
		defer asking.Wait()
		for i := range clients {
			address := c.Address(c.Nodes()[i%nodes])
			asking.Go(func() {
				for time.Now().Before(end) {
					began := time.Now()
					err := greet(c.Dial, address)
					if took := time.Since(began); took > 1010*time.Millisecond || err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
						t.Errorf("%s, after %v: %v", address, took, err)
					}
				}
			})
		}
		for i := 0; time.Now().Before(end); i++ {
			node := c.Nodes()[i%nodes]
			conn, err := c.Dial(t.Context(), c.Address(node))
			must(t, err)
			must(t, c.Pause(t.Context(), node))
			conn.Write([]byte("?"))
			time.Sleep(1100 * time.Millisecond)
			must(t, c.Resume(t.Context(), node))
			if answer, err := ask(conn); answer != node {
				t.Errorf("%s answers %q, %v", node, answer, err)
			}
			conn.Close()
		}
	})
}

// A paused node dies like any other, and its next life is not paused. The cluster closes with
// nodes that are.
func TestPauseAndKill(t *testing.T) {
	wantPauses(t)
	simulate(t, 2, serve, func(t *testing.T, c *simulation, _ string) {
		conn, err := c.Dial(t.Context(), c.Address("n1"))
		must(t, err)
		must(t, c.Pause(t.Context(), "n1"))
		if c.Start(t.Context(), "n1") == nil || c.HarmDisk(t.Context(), "n1", cluster.Torn) == nil {
			t.Error("a paused node was started, or its disk was torn")
		}
		must(t, c.Kill(t.Context(), "n1"))
		if _, err := ask(conn); err != io.EOF || c.State("n1") != cluster.Down {
			t.Errorf("it is %s, and its client is told %v", c.State("n1"), err)
		}
		if c.Pause(t.Context(), "n1") == nil || c.Resume(t.Context(), "n1") == nil {
			t.Error("a node that is down was paused or resumed")
		}
		must(t, c.Start(t.Context(), "n1"))
		must(t, c.Pause(t.Context(), "n1")) // before it does anything
		if err := greet(c.Dial, c.Address("n1")); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a node that was paused as it began is asked: %v", err)
		}
		must(t, c.Resume(t.Context(), "n1"))
		time.Sleep(time.Second)
		must(t, greet(c.Dial, c.Address("n1")))
		must(t, c.Pause(t.Context(), "n1"))
		must(t, c.Pause(t.Context(), "n2"))
	})
}
