package compose_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestNamingAServiceEnablesItsProfile(t *testing.T) {
	target := mustCompose(t, `nodes: ["api:80"]`, `services:
  api: {image: api, profiles: [backend], depends_on: [db]}
  db: {image: db, profiles: [backend]}
  cache: {image: cache}
  debugger: {image: debugger, profiles: [debug]}`)
	checkEqual(t, []string{"cache", "db"}, slices.Sorted(maps.Keys(target.Services.Companions)))
}

func TestInvalidDependencies(t *testing.T) {
	for other, want := range map[string]string{
		"db: {image: db, depends_on: [api]}": "dependency cycle detected: api -> db -> api",
		"db: {image: db, links: [api]}":      "dependency cycle detected: api -> db -> api",
		"db: {image: db, profiles: [store]}": "set COMPOSE_PROFILES=store",
		"store: {image: db}":                 `depends on undefined service "db"`,
	} {
		_, err := composeTarget(t, `nodes: ["api:80"]`, "services:\n  api: {image: api, depends_on: [db]}\n  "+other)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", other, err, want)
		}
	}
}

// ladder returns services that each depend on the three before them.
func ladder(services int) string {
	var b strings.Builder
	b.WriteString("services:\n")
	for i := range services {
		var earlier []string
		for j := max(i-3, 0); j < i; j++ {
			earlier = append(earlier, fmt.Sprint("s", j))
		}
		fmt.Fprintf(&b, "  s%d: {image: api, depends_on: [%s]}\n", i, strings.Join(earlier, ", "))
	}
	return b.String()
}

// A search of all paths would never end.
func TestManyDependencies(t *testing.T) {
	if _, _, err := fromfile.Propose(filepath.Join(composeDir(t, ladder(60)), "compose.yaml")); err != nil {
		t.Error(err)
	}
	if _, err := composeTarget(t, `nodes: ["s0:80"]`, ladder(501)); err == nil || !strings.Contains(err.Error(), "the limit is 500") {
		t.Errorf("too many services: %v", err)
	}
	_, err := composeTarget(t, `nodes: ["s0:80"]`, "include: [a.yaml, b.yaml, never-read.yaml]", "a.yaml", ladder(1), "b.yaml", ladder(500))
	if err == nil || !strings.Contains(err.Error(), "the limit is 500") {
		t.Errorf("too many included services: %v", err)
	}
}

const replicated = `services:
  first: {image: "redis:7"}
  peer: {image: "redis:7", command: redis-server --replicaof first 6379, depends_on: [first], deploy: {replicas: 3}}
  unused: {image: "redis:7", deploy: {replicas: 0}}
  proxy: {image: nginx, depends_on: [peer], links: [unused]}`

func TestProposeHonorsReplicas(t *testing.T) {
	text, _, err := fromfile.Propose(filepath.Join(composeDir(t, replicated), "compose.yaml"))
	if want := `nodes: ["first:6379", "peer:6379", "peer:6379", "peer:6379"]`; err != nil || !strings.Contains(string(text), want) {
		t.Errorf("got %v, want %s in\n%s", err, want, text)
	}
}

func TestReplicasAreNodes(t *testing.T) {
	target := mustCompose(t, `nodes: ["first:6379", "peer:6379", "peer:6379", "peer:6379"]`, replicated)
	checkEqual(t, nil, target.Notes)
	checkEqual(t, map[cluster.Node]string{"n1": "first", "n2": "peer", "n3": "peer-2", "n4": "peer-3"}, target.Services.Names)
	checkEqual(t, []string{"proxy"}, slices.Collect(maps.Keys(target.Services.Companions)))
	checkEqual(t, []string{"n2", "n3", "n4"}, slices.Sorted(maps.Keys(target.Services.After["proxy"])))
	if aliases := target.Services.Hosts["n4"].Aliases; !slices.Contains(aliases, "peer") {
		t.Errorf("a replica has only the names %q", aliases)
	}
	if _, err := composeTarget(t, `nodes: ["first:6379", "first:6379"]`, replicated); err == nil || !strings.Contains(err.Error(), "deploy.replicas") {
		t.Errorf("a service without replicas is listed twice: %v", err)
	}
}
