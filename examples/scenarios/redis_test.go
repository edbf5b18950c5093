package scenarios_test

import (
	"net"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// The test's own client reconnects after a crash, and finds its data. The system needs no Dial for that.
func TestClientReconnects(t *testing.T) {
	rashomontest.Play(t, redisServer(!*bug), func(s *rashomontest.Scenario) {
		ctx, client := s.Context(), redis.NewClient(&redis.Options{Addr: s.Address("n1")})
		defer client.Close()
		s.Await("the first write", func() error { return client.Set(ctx, "greeting", "hello", 0).Err() })

		s.Kill("n1")
		require.Error(s, client.Ping(ctx).Err())

		s.Heal()
		s.Await("a connection", func() error { return client.Ping(ctx).Err() })
		require.Equal(s, "hello", client.Get(ctx, "greeting").Val())
	})
}

func redisServer(durable bool) rashomontest.System {
	return rashomontest.System{Command: "redis-server", Nodes: 1, Args: func(n rashomontest.Node) []string {
		host, port, _ := net.SplitHostPort(n.Listen)
		args := []string{"--bind", host, "--port", port, "--dir", n.Data, "--protected-mode", "no"}
		if durable {
			args = append(args, "--appendonly", "yes", "--appendfsync", "always")
		}
		return args
	}}
}
