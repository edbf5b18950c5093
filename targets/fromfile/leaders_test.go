package fromfile

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestLeaderPerShard(t *testing.T) {
	nodes := fleet{t: t}
	for _, shards := range []string{"a=4", "a=5 c=1", "b=2", "b=none"} {
		nodes.addresses = append(nodes.addresses, serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, shards) }))
	}
	target := nodes.target("client: [ask]\nleader: {http: GET /}")
	want := []cluster.Node{"n2", "n3"}
	if leaders, err := target.Leaders(t.Context(), nodes); !slices.Equal(leaders, want) {
		t.Errorf("leaders %v, %v; want %v", leaders, err, want)
	}
	chosen := map[cluster.Node]bool{}
	for range 80 { // A shard is missed with a probability below 1e-9.
		leader, err := target.Leader(t.Context(), nodes)
		if err != nil {
			t.Fatal(err)
		}
		chosen[leader] = true
	}
	if got := slices.Sorted(maps.Keys(chosen)); !slices.Equal(got, want) {
		t.Errorf("faults would aim at %v, want %v", got, want)
	}
	nodes.addresses = nodes.addresses[3:]
	if _, err := target.Leader(t.Context(), nodes); err == nil || !strings.Contains(err.Error(), "SHARD=TERM") {
		t.Errorf("an invalid term: %v", err)
	}
}
