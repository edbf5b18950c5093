package agent

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/tcpprobe"
)

// connectTimeout limits a connection within the node. Only a listener whose backlog is full takes that long.
const connectTimeout = 100 * time.Millisecond

// Refuses reports whether the node refuses TCP connections to one of its own addresses.
// It reports false if the agent does not answer.
func (c *Client) Refuses(ctx context.Context, address string) bool {
	response, err := c.Do(ctx, Request{Connect: address})
	return err == nil && response.Refused
}

func refuses(address string) bool {
	err := tcpprobe.Probe(context.Background(), net.Dialer{Timeout: connectTimeout}, "tcp", address)
	return errors.Is(err, syscall.ECONNREFUSED)
}
