// Package agent forwards to the package's current location.
//
// Deprecated: Use github.com/rashomon-io/rashomon/harness/cluster/docker/agent.
package agent

import (
	"io"

	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent/vdso"
)

// Deprecated: Use [agent.Client].
type Client = agent.Client

// Deprecated: Use [agent.ClockRequest].
type ClockRequest = agent.ClockRequest

// Deprecated: Use [agent.HelloRequest].
type HelloRequest = agent.HelloRequest

// Deprecated: Use [agent.LinksRequest].
type LinksRequest = agent.LinksRequest

// Deprecated: Use [agent.Request].
type Request = agent.Request

// Deprecated: Use [agent.Response].
type Response = agent.Response

// Deprecated: Use [agent.SignalRequest].
type SignalRequest = agent.SignalRequest

// NewClient returns a client of the agent at the other end of conn. Closing the client
// closes conn, which makes the agent undo its faults.
//
// Deprecated: Use [agent.NewClient], whose errors name the node and its log.
func NewClient(conn io.ReadWriteCloser) *Client {
	return agent.NewClient("node", "the agent's standard error", conn)
}

// Main answers the requests on standard input until it is closed.
//
// Deprecated: Use [agent.Main].
func Main(args []string) error { return agent.Main(args) }

// Gate waits until the agent controls the process's clock, and then executes args.
//
// Deprecated: Use [vdso.Gate].
func Gate(args []string) error { return vdso.Gate(args) }
