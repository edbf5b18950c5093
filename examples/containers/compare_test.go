package containers_test

import (
	"context"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/etcd"
	"github.com/testcontainers/testcontainers-go/modules/redis"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/rashomon-io/rashomon/targets/images"
)

func TestCompare(t *testing.T) {
	etcdImage, redisImage := image(t, "quay.io/coreos/etcd:v3.5.21"), image(t, "redis:7")
	cp := rashomontest.System{
		Name: "etcd", Dial: dialEtcd, Nodes: 3, Faults: "partition,clock",
		Containers: containers.Module(func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			return etcd.Run(ctx, etcdImage, etcd.WithAdditionalArgs("--name", n.Name, "--data-dir", n.Data,
				"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://"+n.Name+":2380",
				"--initial-cluster", n.JoinPeers(",", "%[1]s=http://%[1]s:2380")), node)
		}),
	}
	// Redis replicates asynchronously, and a replica that is cut off goes on serving reads.
	ap := rashomontest.System{
		Name: "redis", Dial: dialRedis, NoFailover: true, Allow: []string{"stale read"},
		Containers: containers.Module(func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			command := []string{"redis-server", "--protected-mode", "no", "--repl-diskless-sync-delay", "0"}
			if n.ID > 1 {
				command = append(command, "--replicaof", "n1", "6379")
			}
			return redis.Run(ctx, redisImage, testcontainers.WithCmd(command...),
				testcontainers.WithWaitStrategy(wait.ForLog("Ready to accept connections")), node)
		}),
	}
	rashomontest.Compare(t, cp, ap)
}

// image returns the name of an official image or, where no registry can be reached, of a local equivalent.
// Your own test can use the official name as it is.
func image(t *testing.T, name string) string {
	engine, err := docker.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = engine.Close() }()
	if name, err = images.Ensure(t.Context(), engine, name, t.Output()); err != nil {
		t.Fatal(err)
	}
	return name
}
