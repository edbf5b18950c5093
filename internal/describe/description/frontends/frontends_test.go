// Package frontends tests that a target file and a rashomontest.System describe the same things.
package frontends

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/compose"
	_ "github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/rashomon-io/rashomon/targets/fromfile"
	"github.com/rashomon-io/rashomon/targets/images"
)

type (
	system = rashomontest.System
	roles  = []rashomontest.Role
)

func words(all ...string) func(rashomontest.Node) []string {
	return func(rashomontest.Node) []string { return all }
}

func dialNothing(context.Context, string) (rashomontest.Client, error) {
	return nil, errors.ErrUnsupported
}

// ofPrograms shows something of each role's program.
func ofPrograms(show func(cluster.Program) string) func(harness.Target) string {
	return func(target harness.Target) string {
		all, err := programs.OfRoles(target, "sim")
		if err != nil {
			return err.Error()
		}
		return strings.Join(xslices.Map(all, show), "; ")
	}
}

func layout(target harness.Target) string {
	t := programs.Topology(target, target.Defaults.Nodes)
	return fmt.Sprint(t.Roles, t.Serving, t.Dependencies)
}

func world(target harness.Target) string {
	lookup := func(name string) (cluster.World, error) {
		return map[string]cluster.World{"docker": docker.World()}[name], nil
	}
	trial, err := worldsetup.Choose(context.Background(), harness.Trial{Target: target}, worldsetup.Request{Lookup: lookup})
	if err != nil {
		return err.Error()
	}
	return trial.World.Name()
}

var policies = ofPrograms(func(p cluster.Program) string {
	return fmt.Sprint(p.Restart, " ", p.StopSignal, " ", p.StopGracePeriod)
})

// equivalents shows what may stand in for the images of the roles and of the service "job".
func equivalents(target harness.Target) string {
	show := func(p cluster.Program) string { return p.Container.Equivalent }
	return ofPrograms(show)(target) + "; " + show(target.Services.Companions["job"])
}

// ports shows the default main port, and the own ports of two nodes.
func ports(target harness.Target) string {
	s := target.Services
	return fmt.Sprint(s.Port, " ", s.Hosts["n1"].Ports, " ", s.Hosts["n2"].Ports)
}

// A feature is written in both ways. Want is what show returns, or a part of the error if show is nil.
var features = map[string]struct {
	keys           string
	system         system
	show           func(harness.Target) string
	want, wantInGo string // the second only where a released difference stays
}{
	"all but dependencies serve": {
		keys:   `program: [a], roles: [{name: db, count: 1, dependency: true}, {name: api, count: 2}]`,
		system: system{Command: "a", Roles: roles{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api", Nodes: 2}}},
		show:   layout, want: "map[n1:db n2:api n3:api] [api] [db]",
	},
	"one role takes the rest": {
		keys:   `program: [a], trial: {nodes: 3}, roles: [{name: worker}, {name: api, count: 1, serves: true}]`,
		system: system{Command: "a", Nodes: 3, Roles: roles{{Name: "worker"}, {Name: "api", Nodes: 1, Serves: true}}},
		show:   layout, want: "map[n1:worker n2:worker n3:api] [api] []",
	},
	"inheritance": {
		keys:   `image: a, args: [x], roles: [{name: p, count: 1}, {name: q, count: 1, args: [z]}, {name: r, count: 1, image: b}]`,
		system: system{Image: "a", Args: words("x"), Roles: roles{{Name: "p", Nodes: 1}, {Name: "q", Nodes: 1, Args: words("z")}, {Name: "r", Nodes: 1, Image: "b"}}},
		show:   ofPrograms(func(p cluster.Program) string { return fmt.Sprint(p.Container.Image, p.Args) }), want: "a[x]; a[z]; b[]",
	},
	"environment": {
		keys:   `program: [a], environment: {A: 1}, roles: [{name: p, environment: {B: 2}}]`,
		system: system{Command: "a", Env: words("A=1"), Roles: roles{{Name: "p", Env: words("B=2")}}},
		show:   ofPrograms(func(p cluster.Program) string { return fmt.Sprint(p.Env) }), want: "[A=1 B=2]",
	},
	"environment of a role with its own program": {
		keys:   `environment: {A: 1, B: 1}, roles: [{name: p, count: 1, program: [a], environment: {B: 2}}, {name: q, count: 1, program: [b]}]`,
		system: system{Env: words("A=1", "B=1"), Roles: roles{{Name: "p", Nodes: 1, Command: "a", Env: words("B=2")}, {Name: "q", Nodes: 1, Command: "b"}}},
		show:   ofPrograms(func(p cluster.Program) string { return fmt.Sprint(p.Env) }), want: "[A=1 B=2]; [A=1 B=1]",
	},
	"a command runs as a process": {keys: `program: [a]`, system: system{Command: "a"}, show: world, want: "process"},
	"an image runs in Docker": {
		keys:   `roles: [{name: db, count: 1, dependency: true, image: a}, {name: api, go: ./api}]`,
		system: system{Roles: roles{{Name: "db", Nodes: 1, Dependency: true, Image: "a"}, {Name: "api", Package: "./api"}}},
		show:   world, want: "docker",
	},
	"an executable under test is not simulated": {
		keys:   `roles: [{name: db, count: 1, program: [a]}, {name: api, go: ./api}]`,
		system: system{Roles: roles{{Name: "db", Nodes: 1, Command: "a"}, {Name: "api", Package: "./api"}}},
		show:   world, want: "process",
	},
	"restarts and stops": {
		keys:   `program: [a], restart: always, roles: [{name: p, count: 1, restart: no, stop-signal: INT, stop-grace-period: 1m}, {name: q}]`,
		system: system{Command: "a", Restart: "always", Roles: roles{{Name: "p", Nodes: 1, Restart: "no", StopSignal: "INT", StopGracePeriod: time.Minute}, {Name: "q"}}},
		show:   policies, want: "no INT 1m0s; always  0s",
	},
	"restarts and stops of a service": {
		keys: `compose: compose.yaml, nodes: ["api:80"]`, system: system{Compose: compose.File("compose.yaml", "api:80")},
		show: policies, want: "on-failure:3 SIGQUIT 30s",
	},
	"a role overrides its service": {
		keys:   `compose: compose.yaml, nodes: ["api:80"], roles: [{name: api, restart: always}]`,
		system: system{Compose: compose.File("compose.yaml", "api:80"), Roles: roles{{Name: "api", Restart: "always"}}},
		show:   policies, want: "always SIGQUIT 30s",
	},
	"local equivalents": {
		keys:   `image: "redis:7", roles: [{name: p, count: 1, image: "postgres:15"}, {name: q}]`,
		system: system{Image: "redis:7", Roles: roles{{Name: "p", Nodes: 1, Image: "postgres:15"}, {Name: "q"}}},
		show:   equivalents, want: images.Equivalent("postgres:15") + "; " + images.Equivalent("redis:7") + "; ",
	},
	"local equivalents of services": {
		keys: `compose: jobs.yaml, nodes: ["api:80"]`, system: system{Compose: compose.File("jobs.yaml", "api:80")},
		show: equivalents, want: images.Equivalent("redis:7") + "; " + images.Equivalent("postgres:15"),
	},
	"a service is optional unless another requires it": {
		keys: `compose: jobs.yaml, nodes: ["api:80"]`, system: system{Compose: compose.File("jobs.yaml", "api:80")},
		show: func(t harness.Target) string { return fmt.Sprint(t.Services.Optional) }, want: "map[job:true]",
	},
	"a worker needs no port": {
		keys: `compose: workers.yaml, nodes: [api, worker], ports: [admin], roles: [{name: api, count: 1, serves: true}, {name: worker}]`,
		system: system{
			Compose: compose.File("workers.yaml", "api", "worker"), Ports: []string{"admin"},
			Roles: roles{{Name: "api", Nodes: 1, Serves: true}, {Name: "worker"}},
		},
		show: ports, want: "80 map[admin:81] map[]", wantInGo: fmt.Sprintf("80 map[admin:81] map[:%d]", worldrules.ExposedPortIfAny),
	},
	"in Go, a dependency needs its image's port": {
		keys: `compose: workers.yaml, nodes: [api, worker], roles: [{name: api, count: 1}, {name: db, dependency: true}]`,
		system: system{
			Compose: compose.File("workers.yaml", "api", "worker"),
			Roles:   roles{{Name: "api", Nodes: 1}, {Name: "db", Dependency: true}},
		},
		show: ports, want: "80 map[] map[]", wantInGo: fmt.Sprintf("80 map[] map[:%d]", cluster.ExposedPort),
	},
	"a server needs its image's port": {
		keys: `compose: workers.yaml, nodes: [api, worker]`, system: system{Compose: compose.File("workers.yaml", "api", "worker")},
		show: ports, want: fmt.Sprintf("80 map[] map[:%d]", cluster.ExposedPort),
	},
	"a server needs every extra port": {
		keys:   `compose: workers.yaml, nodes: [api, worker], ports: [admin]`,
		system: system{Compose: compose.File("workers.yaml", "api", "worker"), Ports: []string{"admin"}},
		want:   "service worker has no TCP port",
	},
	"each service is a node": {
		keys: `compose: workers.yaml, nodes: [api, worker]`, system: system{Compose: compose.File("workers.yaml", "api", "worker")},
		show: func(t harness.Target) string { return fmt.Sprint(t.Defaults.Nodes) }, want: "2",
	},
	"settings": {
		keys:   `program: [a, "{{.Settings.batch}}"], settings: {batch: [8, 1]}`,
		system: system{Command: "a", Settings: map[string][]string{"batch": {"8", "1"}}, Args: func(n rashomontest.Node) []string { return []string{n.Settings["batch"]} }},
		show:   ofPrograms(func(p cluster.Program) string { return p.Args[0] }), want: "8",
	},
	"logs": {
		keys:   `program: [a], logs: {patterns: [corrupt], ignore: [harmless]}`,
		system: system{Command: "a", LogPatterns: []string{"corrupt"}, IgnoreLogs: []string{"harmless"}},
		show:   func(t harness.Target) string { return fmt.Sprint(t.LogPatterns, t.IgnoreLogs) }, want: "[corrupt] [harmless]",
	},
	"claims": {
		keys:   `program: [a], claims: {forbid: [duplicate elements], available: majority}`,
		system: system{Command: "a", Forbid: []string{"duplicate elements"}, Available: "majority"},
		show:   func(t harness.Target) string { return fmt.Sprint(t.Claim.Forbid, t.Claim.Available) }, want: "[duplicate elements]majority",
	},
	"probe": {
		keys: `program: [a], probe: {steps: [{http: GET /state}], interval: 1s, durable_term: true, max_lag: 2}`,
		system: system{Command: "a", Probe: rashomontest.Probe{
			Read:     func(context.Context, string) (rashomontest.NodeState, error) { return rashomontest.NodeState{}, nil },
			Interval: time.Second, DurableTerm: true, MaxLag: 2,
		}},
		show: func(t harness.Target) string {
			return fmt.Sprint(t.Probe.Read != nil, t.Probe.Interval, t.Probe.DurableTerm, t.Probe.MaxLag)
		},
		want: "true 1s true 2",
	},
	"invalid policy": {keys: `program: [a], restart: often`, system: system{Command: "a", Restart: "often"}, want: `invalid restart policy "often"`},
	"serving dependency": {
		keys:   `program: [a], roles: [{name: db, serves: true, dependency: true}]`,
		system: system{Command: "a", Roles: roles{{Name: "db", Serves: true, Dependency: true}}},
		want:   "db: a dependency cannot serve",
	},
	"errors use the user's words": {
		keys: `program: [a], roles: [{name: db, count: -1}]`, system: system{Command: "a", Roles: roles{{Name: "db", Nodes: -1}}},
		want: "target.yaml:1:56: roles: db: count: -1 is out of range", wantInGo: "invalid Nodes of the role db: -1 is out of range",
	},
	"invalid signal":       {keys: `program: [a], stop-signal: HALT`, system: system{Command: "a", StopSignal: "HALT"}, want: `invalid stop signal "HALT"`},
	"invalid period":       {keys: `program: [a], stop-grace-period: 1h`, system: system{Command: "a", StopGracePeriod: time.Hour}, want: "at most 10m"},
	"invalid availability": {keys: `program: [a], claims: {available: often}`, system: system{Command: "a", Available: "often"}, want: `"often"`},
	"invalid setting":      {keys: `program: [a], settings: {a-b: [1]}`, system: system{Command: "a", Settings: map[string][]string{"a-b": {"1"}}}, want: "invalid setting name"},
}

func TestFeatures(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("compose.yaml", `services: {api: {image: "redis:7", restart: "on-failure:3", stop_signal: SIGQUIT, stop_grace_period: 30s}}`)
	write("workers.yaml", `services: {api: {image: api, ports: [80, {name: admin, target: 81}]}, worker: {image: worker}}`)
	write("jobs.yaml", `services:
  api: {image: "redis:7", depends_on: {job: &optional {condition: service_started, required: false}, db: *optional}}
  job: {image: "postgres:15", depends_on: [db]}
  db: {image: db}`)
	for name, f := range features {
		check := func(frontEnd, want string, target harness.Target, err error) {
			switch {
			case f.show == nil && !strings.Contains(fmt.Sprint(err), want), f.show != nil && err != nil:
				t.Errorf("%s, in %s: got the error %v, want %q", name, frontEnd, err, want)
			case f.show != nil && f.show(target) != want:
				t.Errorf("%s, in %s: got %q, want %q", name, frontEnd, f.show(target), want)
			}
		}
		write("target.yaml", "{name: s, client: {read: {http: GET /}}, "+f.keys+"}")
		target, err := fromfile.Target("target.yaml")
		check("YAML", f.want, target, err)

		f.system.Dial = dialNothing
		target, err = f.system.Target()
		check("Go", cmp.Or(f.wantInGo, f.want), target, err)
	}
}
