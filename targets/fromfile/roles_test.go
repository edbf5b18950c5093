package fromfile

import (
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	nodeprograms "github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
)

const roleClient = "name: x\nclient: {read: {http: GET /}}\n"

func TestRolesHaveOwnPrograms(t *testing.T) {
	target, err := Target(write(t, roleClient+`
environment: {ALL: "1"}
roles:
  - {name: db, count: 2, dependency: true, image: "redis:7", port: 6379, environment: {OWN: "{{.Role}}"}}
  - {name: api, count: 3, go: ./api, args: ['{{.AddressOf "db"}}', '{{join "," "%s=%s" (.Of "db" .Peers)}}']}
`))
	if err != nil {
		t.Fatal(err)
	}
	if db := target.Roles[0]; target.Defaults.Nodes != 5 || !db.Dependency || db.Port != 6379 {
		t.Errorf("got %d nodes and the role %+v", target.Defaults.Nodes, db)
	}
	place := nodeprograms.Placeholder(target, cluster.Names(5), "docker")
	place.Peers["n1"], place.Peers["n2"] = "a:1", "b:2"
	place.Node = "n2"
	if db := target.Program(place); db.Container.Image != "redis:7" || db.Args != nil || !slices.Equal(db.Env, []string{"ALL=1", "OWN=db"}) {
		t.Errorf("the program of db is %+v", db)
	}
	place.Node = "n3"
	if api := target.Program(place); !strings.HasSuffix(api.Package, "/api") || !slices.Equal(api.Args, []string{"a:1", "n1=a:1,n2=b:2"}) {
		t.Errorf("the program of api is %+v", api)
	}
	trial, err := worldsetup.Choose(t.Context(), harness.Trial{Target: target}, worldsetup.Request{Name: "process"})
	if err == nil || !strings.Contains(err.Error(), "only in containers") {
		t.Errorf("got the world %v and the error %v", trial.World, err)
	}
}

func TestRolesChooseTheWorld(t *testing.T) {
	for db, want := range map[string]string{
		"program: [sh], dependency: true":                     "sim",
		"program: [sh], dependency: true, ready: {run: [sh]}": "sim",
		"program: [sh]":                               "executable of role db",
		"program: [sh], port: 6379":                   "netns",
		"image: redis, program: [no-such-executable]": "docker",
	} {
		if want == "sim" && worldrules.Host != (worldrules.Platform{OS: "linux", Arch: "amd64"}) {
			want = "only linux/amd64"
		}
		target, err := Target(write(t, roleClient+"roles: [{name: db, count: 1, "+db+"}, {name: api, go: .}]"))
		if err != nil {
			t.Fatal(err)
		}
		got := target.WorldReason
		if target.World != nil {
			got = target.World.Name()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", db, got, want)
		}
	}
}

func TestInvalidRoles(t *testing.T) {
	for keys, want := range map[string]string{
		"roles: [{name: db, program: [a]}, {name: api}]":                       `missing key "program"`,
		"program: [a]\nrestart: often\nroles: [{name: db}]":                    ":4:1: restart: invalid",
		"roles:\n- {name: db, program: [a], stop-signal: HALT}":                ":3:1: roles: db: stop-signal: invalid",
		"program: [a]\nstop-grace-period: 1h":                                  ":4:1: stop-grace-period: invalid",
		"program: [a]\nroles: [{name: db, program: [b]}]":                      "would apply to no node",
		"roles: [{name: db, program: [a], count: -1}]":                         "db: count: -1 is out of range",
		"roles: [{name: db, program: [a], count: 9223372036854775807}]":        "out of range",
		"roles: [{name: db, program: [a], dependency: true, serves: true}]":    "db: a dependency cannot serve",
		"roles: [{name: db, program: [a], go: .}]":                             "roles: db: go: cannot be combined",
		"roles: [{name: db, program: [a], port: 70000}]":                       "roles: db: port: 70000 is out of range",
		`roles: [{name: db, program: [a, '{{.AddressOf "cache"}}']}]`:          `no node has the role "cache"`,
		"compose: c.yaml\nnodes: [a]\nroles: [{name: db, args: [a]}]":          "move the role's settings there",
		"trial: {world: docker}\nroles: [{name: db, program: [redis-server]}]": `missing key "image"`,
	} {
		if _, err := Target(write(t, roleClient+keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}
