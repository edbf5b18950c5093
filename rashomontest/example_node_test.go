package rashomontest_test

import (
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
)

func ExampleNode_JoinPeers() {
	node := rashomontest.Node{Peers: []rashomontest.Peer{{Name: "n1", Address: "10.0.0.1:7000"}, {Name: "n2", Address: "10.0.0.2:7000"}}}
	fmt.Println(node.JoinPeers(",", "%s=http://%s"))
	fmt.Println(node.JoinPeers(" ", "%[2]s"))
	// Output:
	// n1=http://10.0.0.1:7000,n2=http://10.0.0.2:7000
	// 10.0.0.1:7000 10.0.0.2:7000
}

// A target has settings that a System lacks. Pass it to hunt.Check or harness.Check.
func ExampleSystem_Target() {
	system := store
	system.Allow = []string{"stale-read"}
	target, err := system.Target()
	if err != nil {
		fmt.Println(err)
		return
	}
	target.Defaults.Timeout = 2 * time.Second
	fmt.Println(target.Name, "allows", target.Claim.Allow)
	// Output: gostore allows [stale read]
}
