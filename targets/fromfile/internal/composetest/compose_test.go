package compose_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

const both = `
services:
  db1: {image: "store:1", command: serve --peer db2, environment: {MODE: "a b"}, expose: ["5432"], volumes: ["./store.conf:/etc/store.conf:ro", "data1:/data"]}
  db2: {image: "store:1", entrypoint: [stored], command: [serve], ports: ["80:5432"]}
volumes: {data1: {}}
`

// Services of a compose file are nodes or their companions, and what cannot be is refused in a line.
func TestCompose(t *testing.T) {
	waiting := func(other, condition string) string {
		return strings.Replace(both, "services:", "services:\n  front: {image: front, depends_on: {"+other+": {condition: "+condition+"}}}", 1)
	}
	for _, test := range []struct{ compose, nodes, want string }{
		{both, "[db1, db2]", ""},
		{both + "x: 1", "[db1, db2]", "compose: "},
		{strings.Replace(waiting("db1", "service_healthy"), "volumes:", "healthcheck: {disable: true}, volumes:", 1), "[db1, db2]", "front waits for db1 to be healthy, but its healthcheck is disabled"},
		{waiting("db2", "service_completed_successfully"), "[db1, db2]", "front waits for db2 to complete, but db2 is a node"},
		{both, "[db1, db2, db3]", `nodes lists "db3", but compose.yaml defines no such service`},
		{both, "[]", `missing key "nodes"`},
		{both, "[db1, db2]\nimage: store", "cannot be combined with program, image"},
		{both, "[db1, db1]", "nodes lists service db1 twice"},
		{strings.Replace(both, "services:", "services:\n  n1: {image: proxy}", 1), "[db1, db2]", "service n1 must be renamed: its name is taken by the node that runs service db1"},
		{both, "[db1:sql, db2]", `service db1 has no TCP port "sql"`},
		{strings.Replace(both, `image: "store:1"`, "build: .", 1), "[db1, db2]", "service db1 cannot be built: there is no file "},
		{"services: 7", "[db1]", "compose: "},
		{strings.Replace(both, "volumes:", "hostnam: db, volumes:", 1), "[db1, db2]", "services.db1.hostnam is not a valid Compose key"},
		{strings.Replace(both, "volumes:", "post_start: [{command: init}], volumes:", 1), "[db1, db2]", "service db1 uses post_start, which is not supported: move the hook"},
		{strings.Replace(both, "volumes:", "secrets: [s], volumes:", 1) + "secrets: {s: {file: ./missing}}", "[db1, db2]", "service db1 cannot mount "},
		{strings.Replace(both, "volumes:", "network_mode: host, volumes:", 1), "[db1, db2]", "service db1 uses network_mode: host, but every container in a trial needs its own address; remove network_mode"},
		{strings.Replace(both, "volumes:", "links: ['db2:db1'], volumes:", 1), "[db1, db2]", "service db1 links db2 as db1, but that name already means db1"},
		{strings.Replace(both, "entrypoint: [stored], command: [serve]", `entrypoint: ""`, 1), "[db1, db2]", "service db2 has an empty entrypoint and no command"},
	} {
		path := filepath.Join(composeDir(t, "", "store.yaml", "name: store\ncompose: compose.yaml\nnodes: "+test.nodes+"\nclient: [ask]\n"), "store.yaml")
		for name, text := range map[string]string{"compose.yaml": test.compose, "store.conf": "fast = yes\n"} {
			if err := os.WriteFile(filepath.Join(filepath.Dir(path), name), []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		target, err := fromfile.Target(path)
		if test.want != "" {
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%s: %v; want %q", test.nodes, err, test.want)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		want := cluster.Services{Names: map[cluster.Node]string{"n1": "db1", "n2": "db2"}, Port: 5432,
			Hosts: map[string]cluster.Host{"n2": {Published: []cluster.PublishedPort{{Host: 80, Node: 5432}}}}}
		if diff := cmp.Diff(want, withoutDefaultNames(target.Services), cmpopts.EquateEmpty(), addresses); diff != "" {
			t.Error(diff)
		}
		at := cluster.Place{World: "docker", Node: "n1", Data: "/data", Peers: map[cluster.Node]string{"n1": "", "n2": ""}}
		container := cluster.Container{Image: "store:1", Only: true}
		mounted := container
		mounted.Files = map[string][]byte{"/etc/store.conf": []byte("fast = yes\n")}
		if diff := cmp.Diff(cluster.Program{Args: []string{"serve", "--peer", "db2"}, Env: []string{"MODE=a b"},
			Container: mounted}, target.Program(at), cmpopts.EquateEmpty()); diff != "" {
			t.Error(diff)
		}
		at.Node = "n2"
		if diff := cmp.Diff(cluster.Program{Path: "stored", Args: []string{"serve"}, Container: container}, target.Program(at), cmpopts.EquateEmpty()); diff != "" {
			t.Error(diff)
		}
		at.World = "process"
		if _, err := (cluster.Spec{Program: target.Program}).ProgramAt(at); err == nil || !strings.Contains(err.Error(), "requires --world docker") {
			t.Errorf("as processes: %v", err)
		}
	}
}

// Companions start when the compose file says so, and have their files and a volume that they share.
func TestComposeCompanions(t *testing.T) {
	path := filepath.Join(composeDir(t, "", "store.yaml", "name: store\ncompose: compose.yaml\nnodes: [db]\nclient: [ask]\n"), "store.yaml")
	dir := filepath.Dir(path)
	for name, text := range map[string]string{"certificates/a/key": "secret", "compose.yaml": `
services:
  db:
    image: store
    expose: [5432]
    volumes: ["results:/made"]
    depends_on: {setup: {condition: service_completed_successfully}, front: {condition: service_started}}
    healthcheck: {test: serves, interval: 1s, retries: 5, start_period: 2s}
  setup: {image: tool, command: make all, volumes: ["results:/out", "own:/own", "./link:/etc/keys"]}
  front: {image: proxy, healthcheck: {test: [CMD, ping, db], interval: 0s, retries: 0}}
  guard: {image: proxy, depends_on: {db: {condition: service_healthy}}}
volumes: {results: {}, own: {}}
`} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("certificates", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	target, err := fromfile.Target(path)
	if err != nil {
		t.Fatal(err)
	}
	proxy := cluster.Program{Container: cluster.Container{Image: "proxy", Only: true}}
	want := cluster.Services{
		Names: map[cluster.Node]string{"n1": "db"}, Port: 5432,
		Companions: map[string]cluster.Program{
			"front": proxy, "guard": proxy,
			"setup": {Args: []string{"make", "all"},
				Container: cluster.Container{Files: map[string][]byte{"/etc/keys/": nil, "/etc/keys/a/": nil, "/etc/keys/a/key": []byte("secret")}, Image: "tool", Only: true, Volumes: map[string]string{"/out": "results", "/own": "own"}}},
		},
		Checks: map[string]cluster.Check{
			"n1":    {Command: []string{"/bin/sh", "-c", "serves"}, Patience: 7 * time.Second, StartPeriod: 2 * time.Second, Interval: time.Second, Retries: 5},
			"front": {Command: []string{"ping", "db"}, Patience: 90 * time.Second, Interval: 30 * time.Second, Retries: 3},
		},
		After: map[string]map[string]cluster.Stage{"n1": {"setup": cluster.Completed, "front": cluster.Started}, "guard": {"n1": cluster.Healthy}},
	}
	if diff := cmp.Diff(want, withoutDefaultNames(target.Services), cmpopts.EquateEmpty(), addresses); diff != "" {
		t.Error(diff)
	}
	at := cluster.Place{World: "docker", Node: "n1", Peers: map[cluster.Node]string{"n1": ""}}
	if volumes := target.Program(at).Container.Volumes; volumes["/made"] != "results" {
		t.Errorf("the node shares %v", volumes)
	}
}

// whole has each key of a service that a trial takes over.
const whole = `
services:
  db:
    image: store
    entrypoint: ""
    command: serve --fast
    environment: [A=1]
    env_file: more.env
    user: "7:8"
    group_add: [audio]
    working_dir: /srv
    hostname: db.local
    container_name: the-db
    networks: {default: {aliases: [primary]}, other: }
    extra_hosts: {gateway: 10.0.0.1}
    expose: [5432]
    cap_add: [IPC_LOCK]
    cap_drop: [NET_RAW]
    ulimits: {memlock: -1, nofile: {soft: 1, hard: 2}}
    mem_limit: 64m
    shm_size: 1k
    tmpfs: "/run/:size=1m"
    volumes: ["state:/state", "/anonymous", "./missing:/made", {type: tmpfs, target: /cache, tmpfs: {size: 7}}]
    configs: [{source: main, target: /etc/store.conf}]
    secrets: [password]
networks: {other: }
volumes: {state: }
configs: {main: {content: "fast = yes"}}
secrets: {password: {file: more.env}}
`

func TestComposeKeys(t *testing.T) {
	path := filepath.Join(composeDir(t, "", "store.yaml", "name: store\ncompose: compose.yaml\nnodes: [db]\nclient: [ask]\n"), "store.yaml")
	for name, text := range map[string]string{"compose.yaml": whole, "more.env": "B=2\n"} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(path), name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	target, err := fromfile.Target(path)
	if err != nil {
		t.Fatal(err)
	}
	host := cluster.Host{Name: "db.local", Aliases: []string{"primary", "the-db"}, Knows: []string{"gateway:10.0.0.1"}}
	if diff := cmp.Diff(host, target.Services.Hosts["n1"], addresses); diff != "" || len(target.Notes) > 0 {
		t.Error(diff, target.Notes)
	}
	want := cluster.Program{
		Path: "serve", Args: []string{"--fast"}, Env: []string{"A=1", "B=2"},
		Container: cluster.Container{
			Files: map[string][]byte{"/made/": nil, "/etc/store.conf": []byte("fast = yes"), "/run/secrets/password": []byte("B=2\n")},
			Image: "store", Only: true, Volumes: map[string]string{"/state": "state", "/anonymous": "of-db-1", "/made": "of-db-2"},
			Settings: cluster.Settings{
				User: "7:8", GroupAdd: []string{"audio"}, WorkDir: "/srv", CapAdd: []string{"IPC_LOCK"}, CapDrop: []string{"NET_RAW"},
				Tmpfs: map[string]string{"/run": "size=1m", "/cache": "size=7"}, Ulimits: map[string][2]int64{"memlock": {-1, -1}, "nofile": {1, 2}},
				Memory: 64 << 20, ShmSize: 1 << 10,
			},
		},
	}
	at := cluster.Place{World: "docker", Node: "n1", Data: "/data", Peers: map[cluster.Node]string{"n1": ""}}
	if diff := cmp.Diff(want, target.Program(at)); diff != "" {
		t.Error(diff)
	}
}

// What is not taken over is told once, of all services that have it.
func TestComposeNotes(t *testing.T) {
	path := filepath.Join(composeDir(t, "", "store.yaml", "name: store\ncompose: compose.yaml\nnodes: [db1, db2]\nclient: [ask]\n"), "store.yaml")
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "compose.yaml"), []byte(`
services:
  db1: &db {image: store, expose: [1], cpus: 2, networks: {default: {ipv4_address: 10.0.0.2}}, volumes: ["old:/old", "older:/older"], secrets: [{source: s, mode: 0400}]}
  db2: {<<: *db, scale: 3, deploy: {resources: {limits: {pids: 7}}}, cpus: 0}
volumes: {old: {external: true}, older: {external: true}}
secrets: {s: {environment: PATH}}
`), 0o666); err != nil {
		t.Fatal(err)
	}
	target, err := fromfile.Target(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{
		"compose: ignored in db1, db2: configs and secrets: files are owned by root and world-readable",
		"compose: ignored in db1: cpus: this resource limit or priority is not applied",
		"compose: ignored in db2: deploy.resources.limits: only the memory limit is applied",
		"compose: ignored in db1, db2: volumes: external volumes and volumes with driver_opts start empty",
		"compose: db2 runs in 1 container instead of 3; list it among the nodes once for each replica",
		"compose: ignored in db1: the static address 10.0.0.2: its network declares no subnet that contains it",
		"compose: ignored in db2: the static address 10.0.0.2: its network declares no subnet that contains it",
	}, target.Notes); diff != "" {
		t.Error(diff)
	}
}
