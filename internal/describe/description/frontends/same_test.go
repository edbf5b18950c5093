package frontends

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/compose"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// onlyInFiles are the fields that only a target file sets. TestFeatures compares the worlds that trials get.
var onlyInFiles = []string{"File", "Lacks", "World", "WorldReason", "Leader", "Leaders"}

// flatten adds each exported part of a value that is not empty. Of a function, it records only that there is one.
func flatten(parts map[string]string, path string, v reflect.Value) {
	switch {
	case v.IsZero():
	case v.Kind() == reflect.Func:
		parts[path] = "a function"
	case v.Kind() == reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() && !(path == "Target" && slices.Contains(onlyInFiles, field.Name)) {
				flatten(parts, path+"."+field.Name, value)
			}
		}
	case v.Kind() == reflect.Slice, v.Kind() == reflect.Map:
		for key, value := range v.Seq2() {
			flatten(parts, fmt.Sprintf("%s[%v]", path, key), value)
		}
	default:
		parts[path] = fmt.Sprint(v)
	}
}

// partsOf returns the target's fields, and the world, the role and the program of each of its nodes.
func partsOf(t *testing.T, target harness.Target) map[string]string {
	t.Helper()
	parts := map[string]string{"World": world(target), "Layout": layout(target), "Kinds": fmt.Sprint(programs.Kinds(target))}
	flatten(parts, "Target", reflect.ValueOf(target))
	nodes := cluster.Names(target.Defaults.Nodes)
	place := programs.Placeholder(target, nodes, parts["World"])
	for _, place.Node = range nodes {
		program, err := cluster.Spec{Program: target.Program}.ProgramAt(place)
		if err != nil {
			t.Fatal(err)
		}
		flatten(parts, place.Node, reflect.ValueOf(program))
	}
	return parts
}

func TestSameSystemGivesSameTarget(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("compose.yaml", `services: {db: {image: "redis:7", expose: [6379]}, api: {image: api, restart: always}, job: {image: job}}`)
	const client = "client: {read: {http: GET /}}, "
	leads := func(context.Context, string) (bool, error) { return true, nil }
	passes := func(context.Context, string) error { return nil }
	load := func(context.Context, rashomontest.DriverRun) error { return nil }
	for name, c := range map[string]struct {
		keys   string
		system system
	}{
		"a command": {
			client + `program: [a, x], environment: {A: 1}, ports: [raft], leader-only: true, failover: false, start-restarts: 2,
        trial: {nodes: 3, nemesis: kill, duration: 5s}`,
			system{
				Dial: dialNothing, Command: "a", Args: words("x"), Env: words("A=1"), Ports: []string{"raft"},
				LeaderOnly: true, NoFailover: true, StartRestarts: 2, Nodes: 3, Faults: "kill", Duration: 5 * time.Second,
			},
		},
		"images with roles": {
			client + `image: api, args: [x], port: 80, restart: always, leader: {http: GET /}, roles: [
        {name: db, count: 1, dependency: true, image: "redis:7", port: 6379, ready: {http: GET /}, health: {http: GET /}},
        {name: api, count: 2, serves: true, stop-signal: INT}, {name: worker, count: 1, args: [w]}]`,
			system{Dial: dialNothing, Image: "api", Args: words("x"), Port: 80, Restart: "always", Leader: leads, Roles: roles{
				{Name: "db", Nodes: 1, Dependency: true, Image: "redis:7", Port: 6379, Ready: passes, Health: passes},
				{Name: "api", Nodes: 2, Serves: true, StopSignal: "INT"}, {Name: "worker", Nodes: 1, Args: words("w")},
			}},
		},
		"a Compose file": {
			client + `compose: compose.yaml, nodes: [db, "api:80"], roles: [{name: db, count: 1, dependency: true}, {name: api}]`,
			system{
				Dial: dialNothing, Compose: compose.File("compose.yaml", "db", "api:80"),
				Roles: roles{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api"}},
			},
		},
		"workers without a client": {
			`program: [a], roles: [{name: worker, count: 2, leader: {http: GET /}}]`,
			system{Command: "a", Roles: roles{{Name: "worker", Nodes: 2, Leader: leads}}},
		},
		"drivers": {
			`program: [a], drivers: {load: {run: [load], checks-itself: true}}, trial: {nodes: 1}`,
			system{Command: "a", Nodes: 1, Drivers: rashomontest.Drivers{Load: load, LoadChecksItself: true}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			write("target.yaml", "{name: s, "+c.keys+"}")
			fromYAML, err := fromfile.Target("target.yaml")
			if err != nil {
				t.Fatal(err)
			}
			c.system.Name = "s"
			fromGo, err := c.system.Target()
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(partsOf(t, fromYAML), partsOf(t, fromGo)); diff != "" {
				t.Errorf("-YAML +Go:\n%s", diff)
			}
		})
	}
}
