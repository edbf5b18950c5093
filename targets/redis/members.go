package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	goredis "github.com/redis/go-redis/v9"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// join is Target.Join. Its server and its sentinel are told of the primary, and find the others there.
func (s *system) join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	if err := c.Start(ctx, node); err != nil {
		return err
	}
	known, err := s.newest(ctx, c)
	if err != nil {
		return err
	}
	if err := s.follow(ctx, c, node, known); err != nil {
		return fmt.Errorf("make %s a replica of %s: %w", node, known.primary, err)
	}
	if err := s.watch(ctx, c, node, known); err != nil {
		return fmt.Errorf("make the sentinel on %s monitor %s: %w", node, known.primary, err)
	}
	return s.agree(ctx, c, append(c.Nodes(), node))
}

// follow returns nil once the node's server replicates from the primary that is known, or is it: as
// soon as it replicates, the sentinels may promote it.
func (s *system) follow(ctx context.Context, c cluster.Cluster, node cluster.Node, known view) error {
	if known.primary == node {
		return nil
	}
	server := goredis.NewClient(connection(c.PortAddress(node, serverPort)))
	defer server.Close()
	now, err := ask(ctx, server, s.times().silence)
	switch {
	case err != nil:
		return err
	case now.host != known.host || now.port != known.port:
		if err := errors.Join(server.ReplicaOf(ctx, known.host, known.port).Err(), server.ConfigRewrite(ctx).Err()); err != nil {
			return err
		}
	case now.linked:
		return nil
	}
	return errors.New("the new replica has not finished its initial sync")
}

// watch has the node's sentinel watch the primary that is known, unless it watches one already, and
// with the trial's settings.
func (s *system) watch(ctx context.Context, c cluster.Cluster, node cluster.Node, known view) error {
	sentinel := sentinelOf(c, node)
	defer sentinel.Close()
	var err error
	if sentinel.Master(ctx, primaryName).Err() != nil {
		err = sentinel.Monitor(ctx, primaryName, known.host, known.port, strconv.Itoa(quorum(len(c.Nodes())+1))).Err()
	}
	for setting, value := range s.times().sentinel {
		err = cmp.Or(err, sentinel.Set(ctx, primaryName, setting, value).Err())
	}
	return err
}

// leave is Target.Leave. The primary is replaced first. The sentinels never forget another, or a
// replica, unless they are told to, when that is gone for good.
func (s *system) leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	others := slices.DeleteFunc(c.Nodes(), func(other cluster.Node) bool { return other == node })
	primary, err := s.leader(ctx, c)
	if err != nil {
		return err
	}
	if primary == node {
		return fmt.Errorf("%s is still the primary: %w", node, s.replace(ctx, c, others))
	}
	if err := c.Kill(ctx, node); err != nil {
		return err
	}
	return s.agree(ctx, c, others)
}

// replace has the first sentinel that answers replace the primary, and returns what it says. Another
// must not be asked meanwhile: each would promote a replica of its own.
func (s *system) replace(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
	for _, node := range nodes {
		sentinel := sentinelOf(c, node)
		defer sentinel.Close()
		said, err := sentinel.Failover(ctx, primaryName).Result()
		if err == nil || errors.As(err, new(goredis.Error)) { // such as "INPROG Failover already in progress"
			return fmt.Errorf("requested a failover from the sentinel on %s: %s", node, cmp.Or(said, fmt.Sprint(err)))
		}
	}
	return errors.New("no sentinel is reachable")
}

// agree returns nil once the sentinels of these nodes know each other and nobody else, and how many
// make a quorum. One after the other forgets whom it knows, and learns anew.
func (s *system) agree(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
	for _, node := range nodes {
		known, err := s.members(ctx, c, node)
		if err != nil {
			return err
		}
		sentinel := sentinelOf(c, node)
		defer sentinel.Close()
		watched, err := sentinel.Master(ctx, primaryName).Result()
		if err != nil {
			return fmt.Errorf("query the sentinel on %s for its primary: %w", node, err)
		}
		// One that forgets before its failover is over would watch the old primary for ever.
		if primary, _ := s.nodeAt(watched["ip"], watched["port"]); !slices.Contains(nodes, primary) {
			return fmt.Errorf("the sentinel on %s still monitors %s", node, primary)
		}
		if slices.ContainsFunc(known, func(other cluster.Node) bool { return !slices.Contains(nodes, other) }) {
			if err := sentinel.Reset(ctx, primaryName).Err(); err != nil {
				return fmt.Errorf("reset the sentinel on %s: %w", node, err)
			}
			return fmt.Errorf("the sentinel on %s is rediscovering the cluster", node)
		}
		if len(known) < len(nodes) {
			return fmt.Errorf("the sentinel on %s has discovered only %v", node, known)
		}
		if err := sentinel.Set(ctx, primaryName, "quorum", strconv.Itoa(quorum(len(nodes)))).Err(); err != nil {
			return fmt.Errorf("set the quorum of the sentinel on %s: %w", node, err)
		}
	}
	return nil
}

// members is Target.Members: the node whose sentinel is asked, and those whose sentinels that knows.
func (s *system) members(ctx context.Context, c cluster.Cluster, node cluster.Node) ([]cluster.Node, error) {
	sentinel := sentinelOf(c, node)
	defer sentinel.Close()
	others, err := sentinel.Sentinels(ctx, primaryName).Result()
	if err != nil {
		return nil, fmt.Errorf("query the sentinel on %s for its peers: %w", node, err)
	}
	members := []cluster.Node{node}
	for _, other := range others {
		known, err := s.nodeAt(other["ip"], other["port"])
		if err != nil {
			return nil, fmt.Errorf("the sentinel on %s: %w", node, err)
		}
		members = append(members, known)
	}
	return members, nil
}
