package scenarios_test

import (
	"context"
	"fmt"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"
	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/targets/images"
)

// This file is not part of the example. It measures what a scenario costs.

// BenchmarkCost prints a table. Each figure is of whole runs of this test binary, after one that compiles.
func BenchmarkCost(b *testing.B) {
	const seeds, pairs = 50, 5
	run := func(subject string, flags ...string) (wall, cpu float64) {
		test := exec.CommandContext(b.Context(), os.Args[0], append(flags, "-test.run=^"+subject+"$")...)
		test.Env = append(os.Environ(), "RASHOMON_NIGHTLY_TESTS=1")
		began := time.Now()
		output, err := test.CombinedOutput()
		require.NoError(b, err, "%s", output)
		return time.Since(began).Seconds(), (test.ProcessState.UserTime() + test.ProcessState.SystemTime()).Seconds()
	}
	run("TestGoStore")
	run("TestPlayedFailover")
	_, one := run("TestGoStore", "-rashomon.seeds=1")
	_, many := run("TestGoStore", fmt.Sprint("-rashomon.seeds=", 1+seeds))
	var plain, played []float64
	for range pairs {
		wall, _ := run("TestPlainFailover")
		plain = append(plain, wall)
		wall, _ = run("TestPlayedFailover")
		played = append(played, wall)
	}
	slices.Sort(plain)
	slices.Sort(played)
	spread := func(all []float64) string {
		return fmt.Sprintf("%.1f s (%.1f to %.1f)", all[pairs/2], all[0], all[pairs-1])
	}
	fmt.Printf("\n| What | Cost |\n|---|---|\n| A simulated scenario on a Go store of three nodes, mean of %d seeds | %.2f CPU s |\n", seeds, (many-one)/seeds)
	fmt.Printf("| A failover of etcd with plain testcontainers-go, median of %d | %s |\n", pairs, spread(plain))
	fmt.Printf("| The same with `Play` | %s, or %.2f times as long |\n", spread(played), played[pairs/2]/plain[pairs/2])
}

func TestPlayedFailover(t *testing.T) {
	testtier.Nightly(t, "is a subject of BenchmarkCost")
	system := etcd(false)
	system.Image = etcdImage
	rashomontest.Play(t, system, failover)
}

func TestGoStore(t *testing.T) {
	testtier.Nightly(t, "is a subject of BenchmarkCost")
	rashomontest.Play(t, goStore, func(s *rashomontest.Scenario) {
		require.NoError(s, s.Write("n1", "x", 1))
		s.Cut("n1")
		s.Await("a write", func() error { return s.Write("n2", "x", 2) })
		_, _, _ = s.Read("n1", "x")
		s.Heal()
	})
}

// TestPlainFailover has the steps of failover. It starts and removes the containers side by side, and checks no recovery.
func TestPlainFailover(t *testing.T) {
	testtier.Nightly(t, "is a subject of BenchmarkCost")
	t.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true")
	t.Setenv("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1")
	ctx := t.Context()
	engine, err := docker.Client(ctx)
	require.NoError(t, err)
	defer engine.Close()
	image, err := images.Ensure(ctx, engine, etcdImage, io.Discard)
	require.NoError(t, err)
	peers, err := network.New(ctx, network.WithInternal())
	require.NoError(t, err)
	defer func() { require.NoError(t, peers.Remove(ctx)) }()

	var nodes [3]testcontainers.Container
	var addresses [3]string
	forEach := func(do func(i int) error) {
		var all errgroup.Group
		for i := range nodes {
			all.Go(func() error { return do(i) })
		}
		require.NoError(t, all.Wait())
	}
	defer forEach(func(i int) error { return testcontainers.TerminateContainer(nodes[i], testcontainers.StopTimeout(0)) })
	forEach(func(i int) (err error) {
		name := fmt.Sprint("n", i)
		nodes[i], err = testcontainers.Run(ctx, image, network.WithBridgeNetwork(), network.WithNetwork([]string{name}, peers),
			testcontainers.WithExposedPorts("2379/tcp"), testcontainers.WithWaitStrategy(wait.ForHTTP("/health").WithPort("2379/tcp")),
			testcontainers.WithCmd("etcd", "--name", name, "--initial-cluster", "n0=http://n0:2380,n1=http://n1:2380,n2=http://n2:2380",
				"--listen-client-urls", "http://0.0.0.0:2379", "--advertise-client-urls", "http://"+name+":2379",
				"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://"+name+":2380"))
		if err == nil {
			addresses[i], err = nodes[i].PortEndpoint(ctx, "2379/tcp", "")
		}
		return err
	})

	leader := func(except int) (found int) {
		require.Eventually(t, func() bool {
			found = slices.IndexFunc(addresses[:], func(address string) bool {
				yes, _ := leads(ctx, address)
				return yes && address != append(addresses[:], "")[except]
			})
			return found >= 0
		}, time.Minute, 50*time.Millisecond)
		return found
	}
	at := func(node int, do func(context.Context, etcdClient) error) error {
		c, err := dialEtcd(addresses[node])
		require.NoError(t, err)
		defer c.Close()
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		return do(ctx, etcdClient{Client: c})
	}
	old := leader(len(nodes))
	require.NoError(t, at(old, func(ctx context.Context, c etcdClient) error { return c.Write(ctx, "x", 1) }))
	_, err = engine.NetworkDisconnect(ctx, peers.ID, client.NetworkDisconnectOptions{Container: nodes[old].GetContainerID()})
	require.NoError(t, err)
	require.NoError(t, at(leader(old), func(ctx context.Context, c etcdClient) error { return c.Write(ctx, "x", 2) }))
	require.Error(t, at(old, func(ctx context.Context, c etcdClient) error {
		_, _, err := c.Read(ctx, "x")
		return err
	}))
	_, err = engine.NetworkConnect(ctx, peers.ID, client.NetworkConnectOptions{Container: nodes[old].GetContainerID()})
	require.NoError(t, err)
}

var goStore = rashomontest.System{
	Package: "../files/gostore", Nodes: 3,
	Args: func(n rashomontest.Node) []string {
		return []string{"-id", n.Name, "-listen", n.Listen, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")}
	},
	Dial: func(_ context.Context, address string) (rashomontest.Client, error) {
		return storeClient{&http.Client{Transport: new(http.Transport)}, address}, nil
	},
}

type storeClient struct {
	http    *http.Client
	address string
}

func (c storeClient) do(ctx context.Context, method, key, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+c.address+"/"+key, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode == http.StatusNotFound:
		return "", nil
	case response.StatusCode >= http.StatusMultipleChoices:
		return "", fmt.Errorf("%s: %s", response.Status, text)
	}
	return strings.TrimSpace(string(text)), err
}

func (c storeClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	text, err := c.do(ctx, http.MethodGet, key, "")
	if err != nil || text == "" {
		return 0, false, err
	}
	value, err = strconv.ParseInt(text, 10, 64)
	return value, true, err
}

func (c storeClient) Write(ctx context.Context, key string, value int64) error {
	_, err := c.do(ctx, http.MethodPut, key, fmt.Sprint(value))
	return err
}

func (c storeClient) Close() error {
	c.http.CloseIdleConnections()
	return nil
}
