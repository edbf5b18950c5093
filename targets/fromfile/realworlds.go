//go:build !rashomon_slim

package fromfile

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
)

// This file has every use of the worlds that a worker of the simulation lacks; see internal/build/slim.

func dockerWorld() cluster.World { return docker.World() }

func netnsWorld() cluster.World { return netns.World() }

type netnsNetwork = netns.Network

func netnsNetworkOf(address string) *netnsNetwork { return netns.NetworkOf(address) }
