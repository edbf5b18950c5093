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

func lasting(limit time.Duration, system rashomontest.System) rashomontest.System {
	system.Duration = limit
	return system
}

// deleteWhileAway has n3 miss a delete. The key is that old by then, and the others do something meanwhile.
func deleteWhileAway(age time.Duration, meanwhile func(scene)) func(scene) {
	return func(s scene) {
		s.must(s.request("n3", http.MethodPut, "/kv/x", "1"))
		time.Sleep(age)
		s.Cut("n3")
		s.must(s.request("n1", http.MethodDelete, "/kv/x", ""))
		meanwhile(s)
		s.Heal()
		time.Sleep(repairTime)
		s.expectDeleted("x", s.Nodes()...)
	}
}

var gossipkvProofs = []proof{
	{"aged-tombstone", lasting(time.Hour, gossipkv), resurrected, deleteWhileAway(31*time.Minute, func(scene) { time.Sleep(time.Minute) })},
	{"dropped-tombstone", gossipkv, resurrected, deleteWhileAway(broadcastTime, func(scene) { time.Sleep(15 * time.Second) })},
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
	{"wall-clock-tombstones", gossipkv, resurrected, deleteWhileAway(broadcastTime, func(s scene) {
		s.Inject("clock:n1:offset=1h")
		s.Inject("clock:n2:offset=1h")
		time.Sleep(time.Minute)
	})},
}
