package rashomontest_test

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A keyLog is a client that remembers the keys that it is sent.
type keyLog struct {
	mu   sync.Mutex
	keys []string
}

func (l *keyLog) Close() error { return nil }

func (l *keyLog) add(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.keys = append(l.keys, key)
}

// An emptyQueue accepts no element.
type emptyQueue struct{ *keyLog }

func (q emptyQueue) Enqueue(_ context.Context, queue string, _ int64) error {
	q.add(queue)
	return harness.Definite(context.Canceled)
}

func (q emptyQueue) Dequeue(_ context.Context, queue string) (int64, bool, error) {
	q.add(queue)
	return 0, false, nil
}

// readsOfKeys is a model whose inputs are keys, which the harness therefore cannot prefix when it sends them.
var readsOfKeys = rashomontest.Porcupine[*keyLog, string, int]{
	Model:    porcupine.Model{Init: func() any { return 0 }, Step: func(state, _, _ any) (bool, any) { return true, state }},
	Input:    func(d rashomontest.Draw) string { return d.Key },
	ReadOnly: func(string) bool { return true },
	Run: func(_ context.Context, l *keyLog, key string) (int, error) {
		l.add(key)
		return 0, nil
	},
}

// A listeningWorld has a cluster that others use too. Its nodes only accept connections.
type listeningWorld struct{}

func (listeningWorld) Name() string                                  { return "listening" }
func (listeningWorld) Size() int                                     { return 3 }
func (listeningWorld) KeyPrefix() string                             { return "test/" }
func (listeningWorld) Supports(context.Context, cluster.Fault) error { return errors.ErrUnsupported }

func (listeningWorld) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return listeningCluster{nodes: spec.Nodes}, nil
}

type listeningCluster struct {
	cluster.Cluster // for the faults, which are never called
	nodes           []cluster.Node
}

func (c listeningCluster) Nodes() []cluster.Node                       { return c.nodes }
func (listeningCluster) Role(cluster.Node) string                      { return "" }
func (listeningCluster) PortAddress(cluster.Node, string) string       { return "" }
func (listeningCluster) Address(n cluster.Node) string                 { return n }
func (listeningCluster) ClientAddress(n cluster.Node, _ string) string { return n }
func (listeningCluster) Start(context.Context, cluster.Node) error     { return nil }
func (listeningCluster) State(cluster.Node) cluster.State              { return cluster.Running }
func (listeningCluster) Linked() error                                 { return nil }
func (listeningCluster) Means(cluster.Fault) string                    { return "" }
func (listeningCluster) Close() error                                  { return nil }

func (listeningCluster) Dial(context.Context, string) (net.Conn, error) {
	near, _ := net.Pipe()
	return near, nil
}

func TestReadinessAndModelsUseThePrefix(t *testing.T) {
	for _, model := range []rashomontest.Model{nil, readsOfKeys} {
		sent := new(keyLog)
		system := rashomontest.System{
			Command: "unused", World: listeningWorld{}, Nodes: 3, Model: model, NoFailover: true,
			Dial: func(context.Context, string) (rashomontest.Client, error) {
				if model == nil {
					return emptyQueue{sent}, nil
				}
				return sent, nil
			},
		}
		trial, err := system.Trial()
		if err != nil {
			t.Fatal(err)
		}
		if model == nil {
			trial.Workload = &workloads.Queue{}
		}
		trial.Dir, trial.Duration = t.TempDir(), time.Second
		synctest.Test(t, func(t *testing.T) {
			if _, _, err := harness.Run(t.Context(), trial); err != nil {
				t.Fatal(err)
			}
		})
		if len(sent.keys) < 10 || !strings.HasSuffix(sent.keys[0], ".ready") {
			t.Fatalf("sent %d keys, beginning with %q", len(sent.keys), sent.keys[:min(len(sent.keys), 3)])
		}
		for _, key := range sent.keys {
			if !strings.HasPrefix(key, "test/") {
				t.Fatalf("sent the key %q", key)
			}
		}
	}
}
