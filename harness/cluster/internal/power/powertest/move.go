package powertest

import (
	"net"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// MoveSpec describes the cluster that RunMove needs.
func MoveSpec(t *testing.T) cluster.Spec {
	spec := Spec(t)
	spec.Faults = append(spec.Faults, cluster.AddressFault)
	spec.Services = cluster.Services{Port: 7000, HostNames: true}
	return spec
}

// RunMove checks that a node's old address is silent, and that its name, its clients and its links follow it to the new one.
func RunMove(t *testing.T, c cluster.Cluster) {
	w := world{t, c}
	outbound := cluster.Link{From: victim, To: peer}
	blocked := func() int64 {
		activity, err := c.(worlds.Metered).Activity(t.Context())
		w.must(err)
		return activity.Links[outbound].Faulted
	}
	move := func() string {
		w.must(c.Kill(t.Context(), victim))
		address, err := c.(cluster.AddressChanger).ChangeAddress(t.Context(), victim)
		w.must(err)
		w.start(victim)
		return net.JoinHostPort(address.String(), "7000")
	}
	w.start(peer)
	before := blocked()
	old := move()
	w.expect(peer, "dial", old, "ok")

	w.must(c.SetLinks(t.Context(), []cluster.Link{outbound}, cluster.Condition{Cut: cluster.Silent}))
	move()
	w.expect(victim, "connect", "new", "timeout")
	if after := blocked(); after <= before {
		t.Errorf("the count of blocked packets went from %d to %d", before, after)
	}
	w.partition(cluster.Whole)
	w.expect(victim, "connect", "new", "ok")
	w.expect(victim, "dial", victim+":7000", "ok")
	w.expect(peer, "connect", "new", "ok")
	w.expect(peer, "dial", old, "timeout")
	w.partition(cluster.Silent)
	w.expect(peer, "connect", "new", "timeout")
}
