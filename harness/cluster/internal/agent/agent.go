// Package agent is the privileged helper that sits beside a node, in the node's
// network and PID namespaces, and injects what cannot be injected from outside:
// faults of links, clocks, disks and single processes.
//
// It imports no world, so that each can speak to it.
//
// # The conversation
//
// The harness speaks to an agent over the standard input and output of its
// container: one Request a line, one Response a line, in JSON. There is no port,
// so nobody else can speak to it and no partition cuts it off. It is a dead
// man's switch: when its input ends, because the harness closed it or died, the
// agent undoes everything and exits.
//
// # Faults
//
//   - Partitions are nftables drops on INPUT at both ends. Dropping on OUTPUT would give UDP senders EPERM.
//   - A power loss stops the processes, drops all traffic and kills them. A rule on OUTPUT answers each TCP segment
//     with a reset, which destroys the socket. The agent makes waiting sockets send one, because not every kernel has
//     SOCK_DESTROY.
//   - Delay and loss use NFQUEUE on INPUT, because many kernels lack netem and TCP collapses if it is done on OUTPUT.
//     The queue also draws the packets to lose or duplicate, because Docker Desktop's kernel lacks nft_numgen.
//   - Lost replies use that queue too, at the caller, where it drops the first segment of a reply and what follows
//     it. Only one agent gets each fault. If several nodes could be the caller, their sockets show which has recently
//     had a reply.
//   - Clock faults patch the process's own copy of the vDSO (see package vdso), because libfaketime cannot reach
//     static Go programs.
//
// The netns world runs the same agent in a user namespace, which a Go program cannot join. So PID 1 of each node starts
// programs and creates sockets for the harness there.
package agent

import (
	"net/netip"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Request asks for one change. Exactly one of its pointers is set.
type Request struct {
	ID     uint64         `json:"id"`
	Links  *LinksRequest  `json:"links,omitempty"`
	Clock  *ClockRequest  `json:"clock,omitempty"`
	Signal *SignalRequest `json:"signal,omitempty"`
	Disk   *DiskRequest   `json:"disk,omitempty"`
	Bind   *BindRequest   `json:"bind,omitempty"`
	Moved  *MoveRequest   `json:"moved,omitempty"`
	// Reply sets, asks about or ends a hold.
	Reply *replyRequest `json:"reply,omitempty"`
	// Activity asks for the node's counters.
	Activity *ActivityRequest `json:"activity,omitempty"`
	// Connect is a TCP address of the node, to which the agent tries to connect.
	Connect string `json:"connect,omitempty"`
	// AwaitStop waits until the last graceful stop is over.
	AwaitStop bool `json:"await_stop,omitempty"`
	// Hello asks what the agent can do here.
	Hello *HelloRequest `json:"hello,omitempty"`
}

// A LinksRequest gives the links from these peers to the agent's own node a
// condition: faults of links are injected where packets arrive.
type LinksRequest struct {
	Peers     []netip.Addr      `json:"peers"`
	Condition cluster.Condition `json:"condition"`
	// Ports, unless they are zero, limit it to the TCP connections to the first port of this node, or the second of a peer.
	Ports [2]uint16 `json:"ports,omitzero"`
}

// A MoveRequest reports that a peer has a new address.
type MoveRequest struct {
	From netip.Addr `json:"from"`
	To   netip.Addr `json:"to"`
}

// A ClockRequest sets the clock of all processes of the node, but not of holder
// and agent.
type ClockRequest struct {
	Clock cluster.Clock `json:"clock"`
}

// A SignalRequest signals all processes with that name, or every process of the
// node if it is empty.
type SignalRequest struct {
	Process string         `json:"process"`
	Signal  syscall.Signal `json:"signal"`
	// Instead names the stop signal that replaces SIGTERM, if any.
	Instead string `json:"instead,omitempty"`
	// Grace makes SIGTERM a graceful stop of the whole node, which will be killed after that time.
	Grace time.Duration `json:"grace_ns,omitempty"`
}

// A DiskRequest does that to the node's disk.
type DiskRequest struct {
	Harm cluster.Harm `json:"harm"`
}

// A BindRequest names the target's data directories. From its next start on, the disk is mounted
// at DiskRoot, and each directory is bound to the same path below that.
type BindRequest struct {
	Dirs []string `json:"dirs"`
}

// A HelloRequest has no parameters.
type HelloRequest struct{}

// A Response answers the Request with its ID.
type Response struct {
	ID uint64 `json:"id"`
	// Error is empty if the change is in force.
	Error string `json:"error,omitempty"`
	// Unsupported reports that the error wraps [errors.ErrUnsupported], for a ClockRequest.
	Unsupported bool `json:"unsupported,omitempty"`
	// Took is how long the change needed.
	Took time.Duration `json:"took_ns"`
	// Refused answers Connect.
	Refused bool `json:"refused,omitempty"`
	// Unforwarded answers AwaitStop. It says which process did not get the signal from its parent, if any.
	Unforwarded string `json:"unforwarded,omitempty"`
	// Means answers Hello: how each fault is injected here.
	Means map[cluster.Fault]string `json:"means,omitempty"`
	// Lacks answers Hello: why a fault cannot be injected, and what would help.
	Lacks map[cluster.Fault]string `json:"lacks,omitempty"`
	// Reply answers the request of that name. It is nil if no reply has been lost yet.
	Reply *lostReply `json:"reply,omitempty"`
	// Activity answers the request of that name.
	Activity NodeActivity `json:"activity,omitzero"`
}
