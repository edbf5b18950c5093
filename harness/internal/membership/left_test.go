package membership

import (
	"context"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// restarted is a cluster of which a node leaves while it is started.
type restarted struct {
	cluster.Cluster
	meanwhile func()
	runs      bool
}

func (r *restarted) Start(context.Context, cluster.Node) error {
	r.runs = true
	r.meanwhile()
	return nil
}

func (r *restarted) Kill(context.Context, cluster.Node) error {
	r.runs = false
	return nil
}

// A fault that is healed starts the nodes that it killed, but for those that have left since.
func TestWhoHasLeftStaysDown(t *testing.T) {
	nodes := &restarted{}
	m := &Cluster{Cluster: nodes}
	for _, test := range []struct {
		when  string
		leave func()
		runs  bool
	}{
		{"never", func() {}, true},
		{"meanwhile", func() { m.left = []cluster.Node{"n1"} }, false},
		{"before", func() {}, false},
	} {
		nodes.meanwhile = test.leave
		if err := m.Start(t.Context(), "n1"); err != nil || nodes.runs != test.runs {
			t.Errorf("it has left %s, and runs: %t, %v", test.when, nodes.runs, err)
		}
	}
}
