// Package netns is the world of local processes that each have their own IP address and host name.
// It needs Linux with unprivileged user namespaces, but no root, containers or images.
//
// Use it for a server that needs an address of its own, or for faults of single packets:
//
//	system.World = netns.World()
//	system.Faults = "partition,loss"
//	rashomontest.Run(t, system)
//
// # Namespaces
//
// A cluster is one user namespace. Its hub has a bridge, and each node has network, UTS, IPC, PID and
// mount namespaces with its own /etc/hosts and /proc. The rest of the file system is the machine's.
// The network has no route to the machine or beyond. Nodes run as the user who runs the harness, except
// that root appears to them as nobody, because some servers refuse to run as root.
//
// Each node has the same agent as a Docker container, which injects the faults; see package agent.
// If client links may be faulted, the clients get a network namespace and an agent too.
//
// The hub, the first process of each node and the agents are this very binary. An init function of
// this package takes these roles, so neither main nor TestMain has to call anything.
//
// # Reaching nodes
//
// Cluster.Address is a port on the machine's loopback interface that is forwarded to the node, and
// refuses connections while the node is not listening. Cluster.Dial connects from inside the cluster's
// network, and also accepts the nodes' own addresses and host names. [NetworkOf] runs programs there.
//
// # Cleanup
//
// When the harness exits, for whatever reason, the hub kills all processes and removes the data. The
// namespaces and their mounts end with the processes.
package netns

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// worldName is what --world takes.
const worldName = "netns"

func init() { worldrules.Link(worldName, World) }

// World returns the world of processes in network namespaces.
func World() cluster.World { return newWorld() }

func (*world) Name() string { return worldName }
