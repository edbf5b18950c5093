//go:build linux || darwin

package nemesis_test

import (
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
)

// The faults of links are measured by who uses the links: messages from one node
// to another and back take as long as the record says that they must, and not
// afterwards.
func TestLinksAreMeasured(t *testing.T) {
	testtier.RealTime(t, "measures links between processes")
	for _, test := range []struct {
		faults nemesis.Schedule
		bytes  int
		least  func(*history.Condition) time.Duration // of a round trip
	}{
		{nemesis.Latency("leader-out"), 1, func(c *history.Condition) time.Duration { return c.Delay / 2 }},
		{nemesis.Slow("all"), 16 << 10, func(c *history.Condition) time.Duration {
			return time.Second * (16 << 10) * 8 / 10 / time.Duration(c.BytesPerSecond)
		}},
	} {
		t.Run(test.faults.Name(), func(t *testing.T) {
			t.Parallel()
			world, links := echoes(t)
			conn, err := net.Dial("tcp4", links["n2"])
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			ping := func() time.Duration {
				sent := time.Now()
				message := make([]byte, test.bytes)
				if _, err := conn.Write(message); err != nil {
					t.Fatal(err)
				}
				conn.SetReadDeadline(sent.Add(time.Minute))
				if _, err := io.ReadFull(conn, message); err != nil {
					t.Fatal(err)
				}
				return time.Since(sent)
			}
			injected, measured := make(chan *history.Condition, 1), make(chan struct{})
			var played sync.WaitGroup
			played.Go(func() {
				test.faults.Interval = time.Hour // one fault
				err := test.faults.Play(t.Context(), harness.Stage{
					Cluster: world, World: process.World(), Duration: time.Second, Rand: rand.New(rand.NewPCG(3, 3)),
					Record: func(e history.Event) {
						if e.Type == history.Inject {
							injected <- e.Condition
							<-measured // before it is healed
						}
					},
				})
				if err != nil {
					t.Error(err)
				}
			})
			condition := <-injected
			least := test.least(condition)
			var during []time.Duration
			for range 5 {
				during = append(during, ping())
			}
			if slices.Sort(during); during[2] < least {
				t.Errorf("round trips took %v during a fault that costs %v: %+v", during, least, *condition)
			}
			close(measured)
			played.Wait()
			for end := time.Now().Add(time.Minute); ping() > least; { // load makes any longer, but not all
				if time.Now().After(end) {
					t.Fatalf("after a fault that costs %v, each round trip takes as long: %+v", least, *condition)
				}
			}
		})
	}
}

// echoes returns two nodes that send back what they get, and where the first
// reaches its peers. The test itself listens in their place.
func echoes(t *testing.T) (cluster.Cluster, map[cluster.Node]string) {
	var links map[cluster.Node]string
	nodes, err := process.World().Build(t.Context(), cluster.Spec{
		Nodes: cluster.Names(2), Logs: t.TempDir(),
		Program: func(place cluster.Place) cluster.Program {
			if place.Node == "n1" {
				links = place.Peers
			}
			return cluster.Program{Path: "sleep", Args: []string{"60"}}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() {
		if err := nodes.Close(); err != nil {
			t.Error(err)
		}
		serving.Wait()
	})
	for _, node := range nodes.Nodes() {
		if err := nodes.Start(t.Context(), node); err != nil {
			t.Fatal(err)
		}
	}
	listener, err := net.Listen("tcp4", nodes.Address("n2"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			serving.Go(func() {
				defer conn.Close()
				io.Copy(conn, conn)
			})
		}
	})
	return nodes, links
}
