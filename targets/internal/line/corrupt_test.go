package line

import (
	"context"
	"errors"
	"fmt"
	"net"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
)

func TestClientReportsCorruptReplies(t *testing.T) {
	read := func(ctx context.Context, c *Client) error { _, _, err := c.Read(ctx, "k"); return err }
	swap := func(ctx context.Context, c *Client) error { _, err := c.CompareAndSet(ctx, "k", 1, 2); return err }
	elements := func(ctx context.Context, c *Client) error { _, err := c.Elements(ctx); return err }
	for _, test := range []struct {
		call    func(context.Context, *Client) error
		reply   string
		corrupt bool
	}{
		{read, "value x1\n", true},
		{swap, "saw x1\n", true},
		{elements, "elements 1 x2\n", true},
		{read, "value x1", false}, // cut off
		{read, "failed disk error\n", false},
	} {
		near, far := net.Pipe()
		go func() {
			defer far.Close()
			if _, err := New(far).Receive(); err == nil {
				fmt.Fprint(far, test.reply)
			}
		}()
		client := &Client{node: "n1", conns: map[cluster.Node]*Conn{"n1": New(near)}}
		if err := test.call(t.Context(), client); err == nil || errors.As(err, new(*corrupt.Error)) != test.corrupt {
			t.Errorf("reply %q: got %v, want an error (corrupt: %t)", test.reply, err, test.corrupt)
		}
		client.Close()
	}
}
