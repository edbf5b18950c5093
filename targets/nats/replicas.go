package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// A streamCopy is what one server has of a stream.
type streamCopy struct {
	Name  string `json:"name"`
	State struct {
		Last uint64 `json:"last_seq"`
	} `json:"state"`
	Cluster group `json:"cluster"`
}

// copiesOn queries the monitoring endpoint of one server, which answers without asking others.
func copiesOn(ctx context.Context, c cluster.Cluster, server cluster.Node) (copies []streamCopy, err error) {
	admin := administer(c, server)
	defer admin.Close() // It cannot fail.
	conn, err := admin.connection(ctx)
	if err != nil {
		return nil, err
	}
	reply, err := admin.request(ctx, &nats.Msg{Subject: "$SYS.REQ.SERVER." + conn.ConnectedServerId() + ".JSZ", Data: []byte(`{"accounts": true, "streams": true}`)})
	if err != nil {
		return nil, err
	}
	var report struct {
		Data struct {
			Accounts []struct {
				Streams []streamCopy `json:"stream_detail"`
			} `json:"account_details"`
		} `json:"data"`
	}
	if err := json.Unmarshal(reply.Data, &report); err != nil {
		return nil, fmt.Errorf("invalid JSZ reply %.100q: %w", reply.Data, err)
	}
	for _, account := range report.Data.Accounts {
		copies = append(copies, account.Streams...)
	}
	return copies, nil
}

// leader is Target.Leader.
func leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, askBudget)
	defer cancel()
	return leaderOfLongest(slices.Concat(concurrently.Map(c.Nodes(), func(server cluster.Node) []streamCopy {
		copies, _ := copiesOn(ctx, c, server) // a server that is down has no vote
		return copies
	})...))
}

// leaderOfLongest returns the leader that most copies of the longest stream name. That is the stream which the
// clients use. The leader of an idle one would look like a failover while this one has none.
func leaderOfLongest(copies []streamCopy) (best cluster.Node, err error) {
	var longest streamCopy
	for _, s := range copies {
		if longest.Name == "" || s.State.Last > longest.State.Last || s.State.Last == longest.State.Last && s.Name < longest.Name {
			longest = s
		}
	}
	votes := map[cluster.Node]int{}
	for _, s := range copies {
		if named := s.Cluster.Leader; s.Name == longest.Name && named != "" {
			votes[named]++
			if votes[named] > votes[best] {
				best = named
			}
		}
	}
	if best == "" {
		return "", errors.New("no server reports a stream leader")
	}
	return best, nil
}

// probe is Target.Probe. Servers that do not sync may lose messages for good, so they have none.
func (o Options) probe() harness.Probe {
	if !o.alwaysSync {
		return harness.Probe{}
	}
	return harness.Probe{Read: lastSequences}
}

// lastSequences reports the sum of the last sequences of a server's streams, of which a trial uses one.
// Servers are compared if they have the same streams. There is no hash, because a replica that is
// catching up skips messages that the leader has deleted since.
func lastSequences(ctx context.Context, c cluster.Cluster, server cluster.Node) (state harness.NodeState, err error) {
	copies, err := copiesOn(ctx, c, server)
	var names []string
	for _, s := range copies {
		names = append(names, s.Name)
		state.Applied += s.State.Last
	}
	slices.Sort(names)
	state.Group = strings.Join(names, ",")
	return state, err
}
