package fromfile

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestLeaderPerShard(t *testing.T) {
	nodes := fleet{t: t}
	for _, shards := range []string{"a=4", "a=5 c=1", "b=2", "b=none"} {
		nodes.addresses = append(nodes.addresses, serveHTTP(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, shards) }))
	}
	target := nodes.target("client: [ask]\nleader: {http: GET /}")
	const want = "[{n2 a 5} {n1 a 4} {n3 b 2} {n2 c 1}]"
	if claims, err := target.Leaderships(t.Context(), nodes); fmt.Sprint(claims) != want {
		t.Errorf("claims %v, %v; want %s", claims, err, want)
	}
	nodes.addresses = nodes.addresses[3:]
	if _, err := target.Leaderships(t.Context(), nodes); err == nil || !strings.Contains(err.Error(), "SHARD=TERM") {
		t.Errorf("an invalid term: %v", err)
	}
}

// leaderOf returns the node of the target's first claim to lead.
func leaderOf(t *testing.T, target harness.Target, c cluster.Cluster) (cluster.Node, error) {
	claims, err := target.Leaderships(t.Context(), c)
	if err != nil {
		return "", err
	}
	return claims[0].Node, nil
}
