package etcd

import (
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestANodeJoinsWithItsLatestAddress(t *testing.T) {
	var r registry
	program := r.program(func(cluster.Place) cluster.Program { return cluster.Program{} })
	for host := range 20 {
		address := fmt.Sprintf("10.0.0.%d:7001", host)
		program(cluster.Place{Public: map[cluster.Node]map[string]string{"n4": {peerPort: address}}})
		if got := r.urlOf("n4"); got != "http://"+address {
			t.Fatalf("got %q, want the address %s", got, address)
		}
	}
}
