// Package scenarios_test has fault tests that spell out their steps. With -args -bug, each gets a bug that it must find.
package scenarios_test

import (
	"context"
	"flag"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/rashomon-io/rashomon/rashomontest"
)

var bug = flag.Bool("bug", false, "plant a bug in each system")

// A leader that is cut off must not answer with the old value once its successor has taken a write.
func failover(s *rashomontest.Scenario) {
	old := s.Leader()
	require.NoError(s, s.Write(old, "x", 1))
	s.Cut(old)
	next := s.Leader(old) // waits for another leader
	s.Await("a write", func() error { return s.Write(next, "x", 2) })
	_, _, _ = s.Read(old, "x") // may fail, but must not return 1
	s.Heal()
}

func TestFailover(t *testing.T) { rashomontest.Play(t, etcd(*bug), failover) }

// In a partition, a node of the minority either refuses reads (CP) or returns stale data (AP).
func TestAPVersusCP(t *testing.T) {
	partitioned := func(s *rashomontest.Scenario) (value int64, err error) {
		minority := s.Leader()
		require.NoError(s, s.Write(minority, "x", 1))
		s.Cut(minority)
		majority := s.Leader(minority)
		s.Await("a write", func() error { return s.Write(majority, "x", 2) })
		value, _, err = s.Read(minority, "x")
		return value, err
	}
	t.Run("CP", func(t *testing.T) {
		rashomontest.Play(t, etcd(*bug), func(s *rashomontest.Scenario) {
			_, err := partitioned(s)
			require.Error(s, err, "the minority must refuse")
		})
	})
	t.Run("AP", func(t *testing.T) {
		available := etcd(true)
		available.Allow = []string{"stale read"}
		rashomontest.Play(t, available, func(s *rashomontest.Scenario) {
			value, err := partitioned(s)
			require.NoError(s, err, "the minority must answer")
			require.EqualValues(s, 1, value)
		})
	})
}

// etcd returns three local processes. With local reads, each node answers from its own copy.
func etcd(localReads bool) rashomontest.System {
	var reads []clientv3.OpOption
	if localReads {
		reads = append(reads, clientv3.WithSerializable())
	}
	return rashomontest.System{
		Command: "etcd", Nodes: 3, Ports: []string{"peer"},
		Args: func(n rashomontest.Node) []string {
			var members []string
			for _, peer := range n.Peers {
				members = append(members, peer.Name+"=http://"+peer.Ports["peer"])
			}
			return []string{
				"--name", n.Name, "--data-dir", n.Data, "--initial-cluster", strings.Join(members, ","),
				"--listen-client-urls", "http://" + n.Listen, "--advertise-client-urls", "http://" + n.Peers[n.ID-1].Address,
				"--listen-peer-urls", "http://" + n.ListenPorts["peer"], "--initial-advertise-peer-urls", "http://" + n.Peers[n.ID-1].Ports["peer"],
			}
		},
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) {
			c, err := dialEtcd(address)
			return etcdClient{c, reads}, err
		},
		Leader: leads,
	}
}

func dialEtcd(address string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{address}, Logger: zap.NewNop()})
}

func leads(ctx context.Context, address string) (bool, error) {
	c, err := dialEtcd(address)
	if err != nil {
		return false, err
	}
	defer c.Close()
	status, err := c.Status(ctx, address)
	return err == nil && status.Leader == status.Header.MemberId, err
}

type etcdClient struct {
	*clientv3.Client // which has Close
	reads            []clientv3.OpOption
}

func (c etcdClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	reply, err := c.Get(ctx, key, c.reads...)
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
