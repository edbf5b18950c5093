package docker

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestPowerLossIsSilent(t *testing.T) {
	c := built(t, powertest.Spec(t))
	if why := c.hello().Lacks[cluster.CutFault]; why != "" {
		t.Skip(why)
	}
	powertest.Run(t, c)
}

// An agent that cannot change the firewall says why, and the node is killed and restarted all the same.
func TestPowerLossWithoutFirewall(t *testing.T) {
	testtier.Nightly(t, "is a second test of a fault in containers")
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo})
	if err := c.CutPower(t.Context(), "n1"); err == nil || !strings.Contains(err.Error(), "NET_ADMIN") {
		t.Errorf("CutPower returned %v, want an error that names the missing capability", err)
	}
	if state := c.State("n1"); state != cluster.Down {
		t.Errorf("the node is %s without power", state)
	}
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
}
