package scenarios_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// This file is not part of the example.

const etcdImage = "quay.io/coreos/etcd:v3.5.21"

// TestMain keeps these real servers out of Rashomon's fast tests.
func TestMain(m *testing.M) {
	if !testtier.Enabled() {
		fmt.Printf("full tier only (runs real servers): set %s=1\n", testtier.Variable)
		return
	}
	m.Run()
}

// A failing test collects its failures, and saves none.
type failing struct {
	*testing.T
	failures strings.Builder
}

func (f *failing) Error(args ...any) { fmt.Fprintln(&f.failures, args...) }

func wantFailure(t *testing.T, want string, system rashomontest.System, steps func(*rashomontest.Scenario)) {
	f := &failing{T: t}
	rashomontest.Play(f, system, steps)
	require.NoError(t, os.RemoveAll("testdata"))
	require.Contains(t, f.failures.String(), want)
}

// The same function passes on etcd, and fails on its serializable reads, in every world.
func TestBothWorlds(t *testing.T) {
	testtier.Nightly(t, "builds this test for the simulation")
	testtier.RealTime(t, "runs real servers")
	for world, move := range map[string]func(*rashomontest.System){
		"process": func(*rashomontest.System) {},
		"docker":  func(s *rashomontest.System) { s.Image = etcdImage },
		"sim":     func(s *rashomontest.System) { s.World = sim.World() },
	} {
		correct, stale := etcd(false), etcd(true)
		move(&correct)
		move(&stale)
		t.Run(world+"/linearizable", func(t *testing.T) { rashomontest.Play(t, correct, failover) })
		t.Run(world+"/serializable", func(t *testing.T) { wantFailure(t, "stale read", stale, failover) })
	}
}

// The Watch of etcd's client waits for a channel that its package has made during initialization.
func TestSimulatedWatch(t *testing.T) {
	testtier.Nightly(t, "builds this test for the simulation")
	system := etcd(false)
	system.World, system.Nodes = sim.World(), 1
	rashomontest.Play(t, system, func(s *rashomontest.Scenario) {
		client, err := dialEtcd(s.Address("n1"))
		require.NoError(s, err)
		defer client.Close()
		ctx, cancel := context.WithTimeout(s.Context(), time.Minute)
		defer cancel()
		changes := client.Watch(ctx, "x")
		s.Reset(rashomontest.Clients)
		s.Heal()
		s.Await("a write", func() error { return s.Write("n1", "x", 1) })
		change := <-changes
		require.NotEmpty(s, change.Events)
		require.Equal(s, "1", string(change.Events[0].Kv.Value))
	})
}
