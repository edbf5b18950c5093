package etcd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// peerURL is where the others reach a member.
func peerURL(place cluster.Place, node cluster.Node) string {
	return "http://" + place.Public[node][peerPort]
}

// initialCluster are the flags that say whom a member finds when its data directory is empty.
func initialCluster(place cluster.Place) []string {
	members, state := node.Members(place), "new"
	if !slices.Contains(members, place.Node) {
		members, state = append(slices.Clip(members), place.Node), "existing"
	}
	named := xslices.Map(members, func(member cluster.Node) string { return member + "=" + peerURL(place, member) })
	flags := []string{"--initial-cluster", strings.Join(named, ","), "--initial-cluster-state", state}
	if place.Members != nil { // else changes are refused until all have been connected for 5 s
		flags = append(flags, "--strict-reconfig-check=false")
	}
	return flags
}

// A registry maps the peers' URLs, by which members know each other, to the nodes' names.
type registry struct {
	nodes sync.Map
	urls  sync.Map // the latest of each node, because Program is also called with placeholders before a trial
}

// program is Target.Program, which learns of all URLs.
func (r *registry) program(of func(cluster.Place) cluster.Program) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		for node := range place.Public {
			r.nodes.Store(peerURL(place, node), node)
			r.urls.Store(node, peerURL(place, node))
		}
		return of(place)
	}
}

// nodeOf returns the node that a member is.
func (r *registry) nodeOf(member *etcdserverpb.Member) (node cluster.Node) {
	for _, url := range member.PeerURLs {
		if known, found := r.nodes.Load(url); found {
			node = known.(cluster.Node)
		}
	}
	return node
}

// urlOf is the inverse of nodeOf.
func (r *registry) urlOf(node cluster.Node) string {
	latest, _ := r.urls.Load(node)
	url, _ := latest.(string)
	return url
}

// withLeader has the leader asked about the member that the node is; nil if it is none.
func (r *registry) withLeader(ctx context.Context, c cluster.Cluster, node cluster.Node, do func(*clientv3.Client, *etcdserverpb.Member) error) error {
	first, err := leader(context.WithoutCancel(ctx), c) // A long deadline would make it wait for a dead member.
	if err != nil {
		return err
	}
	return onMember(c, first, func(client *clientv3.Client) error {
		list, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		return do(client, xslices.Find(list.Members, func(m *etcdserverpb.Member) bool { return r.nodeOf(m) == node }))
	})
}

// join is Target.Join. A member begins as a learner, and has a vote once it has the log.
func (r *registry) join(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return r.withLeader(ctx, c, node, func(client *clientv3.Client, member *etcdserverpb.Member) error {
		if member == nil {
			added, err := client.MemberAddAsLearner(ctx, []string{r.urlOf(node)})
			if err != nil {
				return err
			}
			member = added.Member
		}
		if err := c.Start(ctx, node); err != nil || !member.IsLearner {
			return err
		}
		_, err := client.MemberPromote(ctx, member.ID)
		return err
	})
}

// leave is Target.Leave.
func (r *registry) leave(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	return r.withLeader(ctx, c, node, func(client *clientv3.Client, member *etcdserverpb.Member) error {
		if member == nil {
			return nil
		}
		_, err := client.MemberRemove(ctx, member.ID)
		return err
	})
}

// members is Target.Members. Learners are none.
func (r *registry) members(ctx context.Context, c cluster.Cluster, node cluster.Node) (nodes []cluster.Node, err error) {
	client, err := dial(c.Address(node))
	if err != nil {
		return nil, err
	}
	list, err := client.MemberList(ctx)
	if err := cmp.Or(err, client.Close()); err != nil {
		return nil, fmt.Errorf("query %s for the member list: %w", node, err)
	}
	for _, member := range list.Members {
		if !member.IsLearner {
			nodes = append(nodes, r.nodeOf(member))
		}
	}
	return nodes, nil
}
