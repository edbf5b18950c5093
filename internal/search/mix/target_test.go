package mix

import (
	"context"
	"errors"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/workloads"
)

var errNotRun = errors.New("a mix must not run the target")

// raftLike has the claim, hooks and settings of the built-in target raft. A mix never runs a target,
// and importing the real one would make users download hashicorp/raft.
func raftLike() harness.Target {
	onNode := func(context.Context, cluster.Cluster, cluster.Node) error { return errNotRun }
	return harness.Target{
		Name:  "raft",
		Claim: history.Claim{CAP: "CP", Available: history.WithMajority},
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Args: []string{"raft"}, Run: func(context.Context, cluster.Env) error { return errNotRun }}
		},
		Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
			return raftLikeClient{}, nil
		},
		Leader:  func(context.Context, cluster.Cluster) (cluster.Node, error) { return "", errNotRun },
		Join:    onNode,
		Leave:   onNode,
		Members: func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) { return nil, errNotRun },
		Maintenance: harness.Maintenance{
			Snapshot: onNode,
			Transfer: func(context.Context, cluster.Cluster, cluster.Node, cluster.Node) error { return errNotRun },
		},
		Elected: regexp.MustCompile(`election won: term=(\d+)`),
		Settings: []harness.Setting{
			{Name: "batch", Values: []string{"64", "1", "4"}},
			{Name: "prevote", Values: []string{"true", "false"}},
			{Name: "snapshot_interval", Values: []string{"500ms", "100ms", "1h"}},
			{Name: "trailing_logs", Values: []string{"50", "1", "8"}},
			{Name: "timeout", Values: []string{"250ms", "150ms"}},
		},
	}
}

type raftLikeClient struct{ workloads.AnyClient }

func (raftLikeClient) Serves(workload string) error {
	if workload == "atomic-commit" {
		return errors.New("no atomic commit")
	}
	return nil
}

func (raftLikeClient) UsePayloads(workload string, codec harness.ValueCodec) error {
	return capability.CheckPayloads(workload, codec, 64<<10, "register")
}

func (raftLikeClient) GetKey(context.Context, string) (kv.Result, error) {
	return kv.Result{}, errNotRun
}

func (raftLikeClient) PutKey(context.Context, string, int64) (int64, error) { return 0, errNotRun }

func (raftLikeClient) DeleteKey(context.Context, string) (kv.Result, error) {
	return kv.Result{}, errNotRun
}

func (raftLikeClient) Close() error { return nil }
