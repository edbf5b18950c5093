package library

import (
	"context"
	"errors"
	"flag"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

var syncs = flag.Bool("sync", true, "sync the journal after each write")

func system() rashomontest.System {
	return rashomontest.System{
		Name: "library", Nodes: 3, Faults: "partition,kill,powerloss", LeaderOnly: true,
		Available: "majority", Guarantees: []string{"linearizable", "unavailable for at most 15s"},
		Main: func(n rashomontest.Node) error { return serve(n, *syncs) },
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) {
			return client{newEndpoint(address)}, nil
		},
		Leader: func(ctx context.Context, address string) (leads bool, err error) {
			node := newEndpoint(address)
			defer node.Close()
			err = node.call(ctx, "/leads", struct{}{}, &leads)
			return leads, err
		},
	}
}

func TestLibrary(t *testing.T) { rashomontest.Hunt(t, system()) }

// A client has Read and Write, so the library is tested as a set of registers.
type client struct{ endpoint }

func (c client) apply(ctx context.Context, request command) (*int64, error) {
	var r result
	if err := c.call(ctx, "/apply", request, &r); err != nil {
		return nil, err
	}
	if r.NotLeader {
		return nil, rashomontest.Definite(errors.New("not the leader"))
	}
	return r.Value, nil
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	value, err := c.apply(ctx, command{Key: key})
	if value == nil {
		return 0, false, err
	}
	return *value, true, nil
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.apply(ctx, command{Key: key, Value: &value})
	return err
}
