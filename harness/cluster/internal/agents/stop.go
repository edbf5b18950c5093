package agents

import (
	"context"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
)

// Terminate implements that of lifecycle.Run through a node's agent.
func Terminate(ctx context.Context, c *agent.Client, signal string, grace time.Duration) (await func() string, err error) {
	request := agent.SignalRequest{Signal: syscall.SIGTERM, Instead: signal, Grace: max(grace, time.Nanosecond)}
	if _, err := c.Do(ctx, agent.Request{Signal: &request}); err != nil {
		return nil, err
	}
	return sync.OnceValue(func() string {
		response, _ := c.Do(context.WithoutCancel(ctx), agent.Request{AwaitStop: true}) // The next action reports a lost agent.
		return response.Unforwarded
	}), nil
}
