package rabbitmq

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"": {},
		"queues=mirrored,cluster_partition_handling=ignore": {partitions: "ignore"},
		"queues=quorum,timeouts=default":                    {quorum: true, defaultTimes: true},
		"cluster_partition_handling=autoheal":               {partitions: "autoheal"},
		"image=rabbitmq:3.13":                               {image: "rabbitmq:3.13"},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
	}
	if _, err := ParseOptions("cluster_partition_handling=pray"); err == nil {
		t.Error("no such handling is possible")
	}
}

// elsewhere is a cluster whose nodes are all at one address.
type elsewhere struct {
	cluster.Cluster
	address string
}

func (e elsewhere) ClientAddress(cluster.Node, string) string { return e.address }

func (elsewhere) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// What cannot have been sent was certainly not done, and who waits for a server that says nothing
// does so no longer than his context.
func TestNobodyThere(t *testing.T) {
	mute, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer mute.Close()
	for _, address := range []string{"127.0.0.1:1", mute.Addr().String()} {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		c := &client{cluster: elsewhere{address: address}, node: "n1"}
		defer c.Close()
		if err := c.Enqueue(ctx, "q", 1); !harness.IsDefinite(err) {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// Quorum queues do what they should. Through a server that is cut off, a mirrored one takes a
// message, and to the others it is empty. Three servers take ten seconds to start, on two cores.
func TestQueues(t *testing.T) {
	testtier.Nightly(t, "runs RabbitMQ")
	t.Parallel()
	nodetest.Installed(t, []string{"/usr/lib/rabbitmq/bin/rabbitmq-server"})
	quorum, mirrored := Target(Options{quorum: true}), Target(Options{})
	c := nodetest.StartIn(t, process.World(), mirrored, 3, cluster.CutFault)
	c.Conforms(quorum)
	through := func(node cluster.Node) *client {
		opened, err := mirrored.Open(t.Context(), c, node)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { opened.Close() })
		return opened.(*client)
	}
	c.Isolate("n3")
	n1, n3 := through("n1"), through("n3")
	c.Eventually(func(ctx context.Context) error { return n3.Enqueue(ctx, "split", 7) })
	c.Eventually(func(ctx context.Context) error {
		element, found, err := n1.Dequeue(ctx, "split")
		if found {
			t.Errorf("n1 has heard of %d", element)
		}
		return err
	})
}
