package rashomontest_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// namedNodes is a running cluster in which a node's address is its name.
type namedNodes struct{ cluster.Cluster }

func (namedNodes) Nodes() []cluster.Node            { return cluster.Names(4) }
func (namedNodes) State(cluster.Node) cluster.State { return cluster.Running }
func (namedNodes) Address(node cluster.Node) string { return node }

func TestNodesThatHangOrFailDoNotHideTheLeader(t *testing.T) {
	system := replicated(false)
	system.Leader = func(ctx context.Context, address string) (bool, error) {
		switch address {
		case "n1":
			<-ctx.Done()
			return false, ctx.Err()
		case "n2":
			return true, errors.New("starting")
		}
		return address == "n4", nil
	}
	target, err := system.Target()
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		got, err := target.Leaderships(ctx, namedNodes{})
		if err != nil || ctx.Err() != nil || !slices.Equal(got, []harness.Leadership{{Node: "n4"}}) {
			t.Errorf("got %v, %v; want n4 before the deadline", got, err)
		}
	})
}
