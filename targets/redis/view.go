package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	goredis "github.com/redis/go-redis/v9"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// A view is what a node's server or sentinel says of the cluster.
type view struct {
	node cluster.Node
	// primary is who the sentinel says is the primary, at host and port; epoch
	// numbers the failovers that it knows of.
	primary    cluster.Node
	host, port string
	epoch      int64
	usable     string // the sentinel's word on whether it could carry out a failover

	server replication
	err    error // why the rest is not known
}

// A replication is a server's own story.
type replication struct {
	isPrimary bool
	replicas  string // of a primary: how many are connected

	host, port string // of a replica: of its primary
	linked     bool   // it hears from it
}

// ask returns a server's replication. The link of a replica does not work if it
// has brought nothing for longer than silence, in seconds: that it is cut off
// Redis itself notices only after repl-timeout.
func ask(ctx context.Context, server *goredis.Client, silence int) (replication, error) {
	info := server.InfoMap(ctx, "replication")
	if err := info.Err(); err != nil {
		return replication{}, err
	}
	field := func(name string) string { return info.Item("Replication", name) }
	switch role := field("role"); role {
	case "master":
		return replication{isPrimary: true, replicas: field("connected_slaves")}, nil
	case "slave":
		quiet, err := strconv.Atoi(field("master_last_io_seconds_ago"))
		return replication{
			host: field("master_host"), port: field("master_port"),
			linked: field("master_link_status") == "up" && err == nil && quiet <= silence,
		}, nil
	default:
		return replication{}, fmt.Errorf("unexpected role %.100q", role)
	}
}

// ready returns nil once all servers replicate from n1 and all sentinels agree,
// and know enough to replace it.
func (s *system) ready(ctx context.Context, c cluster.Cluster) error {
	views, err := s.views(ctx, c, true)
	if err != nil {
		return err
	}
	nodes := len(c.Nodes())
	for _, v := range views {
		switch want := fmt.Sprintf("OK %d usable", nodes); {
		case v.primary != views[0].primary:
			return fmt.Errorf("sentinels disagree on the primary: %s monitors %s, but %s monitors %s", views[0].node, views[0].primary, v.node, v.primary)
		case !strings.HasPrefix(v.usable, want):
			return fmt.Errorf("the sentinel on %s: %s", v.node, v.usable)
		case v.server.isPrimary != (v.node == v.primary):
			return fmt.Errorf("the sentinel on %s considers %s the primary, but the server's role does not match", v.node, v.primary)
		case v.server.isPrimary && v.server.replicas != strconv.Itoa(nodes-1):
			return fmt.Errorf("%s replicas of %s are connected, want %d", v.server.replicas, v.node, nodes-1)
		case !v.server.isPrimary && !v.server.linked:
			return fmt.Errorf("%s has no link to its primary yet", v.node)
		}
	}
	return nil
}

// leader returns the primary.
func (s *system) leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	newest, err := s.newest(ctx, c)
	return newest.primary, err
}

// newest returns the view of a sentinel that knows the newest epoch.
func (s *system) newest(ctx context.Context, c cluster.Cluster) (view, error) {
	views, err := s.views(ctx, c, false)
	if len(views) == 0 {
		return view{}, fmt.Errorf("no sentinel reports a primary: %w", err)
	}
	return slices.MaxFunc(views, func(a, b view) int { return cmp.Compare(a.epoch, b.epoch) }), nil
}

// views asks all nodes at once and returns what those say that answer, in the
// order of nodes, and why the others do not. Servers are asked if wanted.
func (s *system) views(ctx context.Context, c cluster.Cluster, servers bool) ([]view, error) {
	var views []view
	var silent []string
	for _, v := range concurrently.Map(c.Nodes(), func(node cluster.Node) view {
		v := view{node: node}
		v.err = s.look(ctx, c, &v, servers)
		return v
	}) {
		if v.err != nil {
			silent = append(silent, v.node+": "+v.err.Error())
			continue
		}
		views = append(views, v)
	}
	if len(silent) > 0 {
		return views, errors.New(strings.Join(silent, "; "))
	}
	return views, nil
}

func sentinelOf(c cluster.Cluster, node cluster.Node) *goredis.SentinelClient {
	return goredis.NewSentinelClient(connection(c.PortAddress(node, sentinelPort)))
}

func (s *system) look(ctx context.Context, c cluster.Cluster, v *view, servers bool) error {
	sentinel := sentinelOf(c, v.node)
	defer sentinel.Close()
	about, err := sentinel.Master(ctx, primaryName).Result()
	if err != nil {
		return fmt.Errorf("sentinel: %w", err)
	}
	if v.epoch, err = strconv.ParseInt(about["config-epoch"], 10, 64); err != nil {
		return fmt.Errorf("sentinel: config-epoch: %w", err)
	}
	// Unlike the address in about, this one is the new primary's as soon as that
	// was promoted.
	address, err := sentinel.GetMasterAddrByName(ctx, primaryName).Result()
	if err != nil || len(address) != 2 {
		return fmt.Errorf("sentinel: address of the primary %q: %w", address, err)
	}
	v.host, v.port = address[0], address[1]
	if v.primary, err = s.nodeAt(v.host, v.port); err != nil || !servers {
		return err
	}
	if v.usable, err = sentinel.CkQuorum(ctx, primaryName).Result(); err != nil {
		return fmt.Errorf("sentinel: %w", err)
	}
	server := goredis.NewClient(connection(c.PortAddress(v.node, serverPort)))
	defer server.Close()
	v.server, err = ask(ctx, server, s.times().silence)
	return err
}
