package spec

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
)

func TestAttachedClusterRefusesInit(t *testing.T) {
	target := store
	target.World = attach.World(attach.Cluster{})
	target.Program = func(cluster.Place) cluster.Program {
		return cluster.Program{Path: "store", Init: cluster.Init{Args: []string{"format"}}}
	}
	if _, err := catalogOf(target).Resolve(t.Context(), Trial{Target: "store"}); !strings.Contains(fmt.Sprint(err), "cannot be applied to an attached cluster") {
		t.Errorf("got %v", err)
	}
}
