package containers_test

import (
	"context"
	"strconv"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
)

// Three etcd containers stay linearizable under partitions and clock faults. This file needs no other.
func TestEtcd(t *testing.T) {
	rashomontest.Run(t, rashomontest.System{
		Name: "etcd", Nodes: 3, Faults: "partition,clock", Dial: dialEtcd,
		Available: "majority", Guarantees: []string{"linearizable", "unavailable for at most 15s"},
		Containers: containers.Nodes(func(n rashomontest.Node) []testcontainers.ContainerCustomizer {
			return []testcontainers.ContainerCustomizer{
				testcontainers.WithImage("quay.io/coreos/etcd:v3.5.21"),
				testcontainers.WithExposedPorts("2379/tcp"),
				testcontainers.WithCmd("etcd", "--name", n.Name, "--data-dir", n.Data,
					"--listen-client-urls", "http://0.0.0.0:2379", "--advertise-client-urls", "http://"+n.Name+":2379",
					"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://"+n.Name+":2380",
					"--initial-cluster", n.JoinPeers(",", "%[1]s=http://%[1]s:2380")),
				testcontainers.WithWaitStrategy(wait.ForHTTP("/health").WithPort("2379/tcp")),
			}
		}),
	})
}

// An etcdClient sends requests to one node, and inherits Close. An error means that the outcome is unknown.
type etcdClient struct{ *clientv3.Client }

func dialEtcd(_ context.Context, address string) (rashomontest.Client, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, Logger: zap.NewNop()})
	return etcdClient{client}, err
}

func (c etcdClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	reply, err := c.Get(ctx, key)
	if err != nil || len(reply.Kvs) == 0 {
		return 0, false, err
	}
	value, err = strconv.ParseInt(string(reply.Kvs[0].Value), 10, 64)
	return value, true, err
}

func (c etcdClient) Write(ctx context.Context, key string, value int64) error {
	_, err := c.Put(ctx, key, strconv.FormatInt(value, 10))
	return err
}
