package reported

import (
	"net/http"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// gossipkv mirrors gossipkv/target.yaml.
var gossipkv = rashomontest.System{
	Package: "./gossipkv", Ports: []string{"gossip"}, NoFailover: true, Available: "every-node",
	Guarantees: []string{"converges", "last writer wins", "read your writes", "monotonic reads"},
	Timeouts:   rashomontest.Timeouts{Settle: 3 * time.Minute},
	Args: func(n rashomontest.Node) []string {
		return []string{
			"--id", n.Name, "--dir", n.Data, "--listen", n.Listen,
			"--gossip-listen", n.ListenPorts["gossip"], "--gossip-peers", peersAt(n, "gossip"),
		}
	},
}

// These are long enough for a broadcast to reach all nodes, and for all to have rejoined and exchanged their state.
const (
	broadcastTime = 3 * time.Second
	repairTime    = 90 * time.Second
)

// deleteWhileAway has n3 miss a delete.
func deleteWhileAway(away time.Duration) func(scene) {
	return func(s scene) {
		s.must(s.request("n3", http.MethodPut, "/kv/x", "1"))
		time.Sleep(broadcastTime)
		s.Cut("n3")
		s.must(s.request("n1", http.MethodDelete, "/kv/x", ""))
		time.Sleep(away)
		s.Heal()
		time.Sleep(repairTime)
		s.expectDeleted("x", s.Nodes()...)
	}
}

var gossipkvProofs = []proof{
	{"dropped-tombstone", gossipkv, resurrected, deleteWhileAway(15 * time.Second)},
	{"equal-timestamps", gossipkv, "replica diverged", func(s scene) {
		s.must(s.Write("n1", "x", 1))
		s.must(s.Write("n2", "x", 2))
	}},
	{"future-timestamp", gossipkv, "read your writes", func(s scene) {
		s.Inject("clock:n1:offset=1h")
		s.must(s.Write("n1", "x", 1))
		time.Sleep(broadcastTime)
		s.Read("n2", "x")
		s.must(s.Write("n2", "x", 2))
		s.Read("n2", "x")
	}},
	{"merge-race", gossipkv, "last writer wins|read your writes|monotonic reads", func(s scene) {
		time.Sleep(broadcastTime)
		s.inject("pause:goroutine:for=3s@n1:before:%s", s.site("gossipkv/store.go", "merge", "s.mu.Lock"))
		s.must(s.Write("n2", "x", 1))
		time.Sleep(time.Second)
		s.Cut("n1") // so that no peer repairs it before the read
		s.must(s.Write("n1", "x", 2))
		s.Read("n1", "x")
		time.Sleep(4 * time.Second)
		s.Read("n1", "x")
	}},
	{"old-delete-time", gossipkv, resurrected, func(s scene) {
		s.must(s.request("n1", http.MethodPut, "/kv/x", "1"))
		time.Sleep(broadcastTime)
		s.must(s.request("n1", http.MethodPut, "/kv/x", "2"))
		s.must(s.request("n2", http.MethodDelete, "/kv/x", "")) // before n2 has heard of the second value
		time.Sleep(repairTime)
		s.expectDeleted("x", s.Nodes()...)
	}},
	{"periodic-save", gossipkv, "vanished", func(s scene) {
		s.Cut("n1")
		s.must(s.Write("n1", "x", 1))
		s.restart("n1")
	}},
	{"short-tombstones", gossipkv, resurrected, deleteWhileAway(75 * time.Second)},
	{"single-join", gossipkv, "replica diverged", func(s scene) {
		time.Sleep(broadcastTime)
		s.Cut("n3")
		time.Sleep(75 * time.Second)
		s.must(s.Write("n1", "x", 1))
	}},
}
