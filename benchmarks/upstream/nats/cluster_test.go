package nats

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
)

// member is a server of a cluster. Its peers reach it through a listener that outlives the server, so no
// other process can take its route port while it is stopped.
type member struct {
	*server.Server
	t       testing.TB
	options server.Options
	target  atomic.Pointer[net.TCPAddr] // the server's own route address, or nil while it is stopped
}

// startCluster starts three servers.
func startCluster(t testing.TB) []*member {
	t.Helper()
	members := make([]*member, 3)
	var routes []*url.URL
	for i := range members {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		t.Cleanup(func() { listener.Close() })
		address := listener.Addr().String()
		routes = append(routes, &url.URL{Scheme: "nats", Host: address})
		members[i] = &member{t: t, options: server.Options{
			ServerName: fmt.Sprint("server", i),
			StoreDir:   t.TempDir(),
			Cluster:    server.ClusterOpts{Name: "cluster", Host: "127.0.0.1", Port: server.RANDOM_PORT, Advertise: address},
		}}
		go members[i].forward(listener)
	}
	for _, m := range members {
		m.options.Routes = routes
		m.start()
	}
	return members
}

func (m *member) start() {
	m.t.Helper()
	m.Server = startServer(m.t, *m.options.Clone())
	m.target.Store(m.ClusterAddr())
	m.t.Cleanup(m.stop)
}

func (m *member) stop() {
	m.target.Store(nil)
	stopServer(m.Server)
}

// forward connects each client of listener to the running server, until listener is closed.
func (m *member) forward(listener net.Listener) {
	for {
		in, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			defer in.Close()
			target := m.target.Load()
			if target == nil {
				return
			}
			out, err := net.DialTCP("tcp", nil, target)
			if err != nil {
				return
			}
			go func() {
				defer out.Close()
				io.Copy(out, in)
			}()
			io.Copy(in, out)
		}()
	}
}

// raft returns the state of the Raft group of the only stream, or the zero value if the group is not running.
func (m *member) raft() server.RaftzGroup {
	if status := m.Raftz(&server.RaftzOptions{AccountFilter: server.DEFAULT_GLOBAL_ACCOUNT}); status != nil {
		for _, group := range (*status)[server.DEFAULT_GLOBAL_ACCOUNT] {
			return group
		}
	}
	return server.RaftzGroup{}
}
