package compose_test

import (
	"maps"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

var addresses = cmpopts.EquateComparable(netip.Addr{}, netip.Prefix{})

// composeDir writes compose.yaml and other files, given as pairs of name and content, to a new directory.
func composeDir(t *testing.T, compose string, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for pair := range slices.Chunk(append(files, "compose.yaml", compose), 2) {
		name := filepath.Join(dir, pair[0])
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(pair[1]), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// composeTarget loads a target file with those keys. Its client is a program unless they name another.
func composeTarget(t *testing.T, keys, compose string, files ...string) (harness.Target, error) {
	t.Helper()
	if !strings.Contains(keys, "client:") {
		keys += "\nclient: [ask]"
	}
	return fromfile.Target(filepath.Join(composeDir(t, compose, append(files, "store.yaml", "name: store\ncompose: compose.yaml\n"+keys)...), "store.yaml"))
}

func mustCompose(t *testing.T, keys, compose string, files ...string) harness.Target {
	t.Helper()
	target, err := composeTarget(t, keys, compose, files...)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

// withoutDefaultNames removes the names such as 001-db-1, which depend on the test's directory.
func withoutDefaultNames(services cluster.Services) cluster.Services {
	hosts := map[string]cluster.Host{}
	for name, host := range services.Hosts {
		host.Aliases = slices.DeleteFunc(slices.Clone(host.Aliases), func(alias string) bool { return strings.HasSuffix(alias, "-1") })
		if len(host.Aliases) == 0 {
			host.Aliases = nil
		}
		if !reflect.ValueOf(host).IsZero() {
			hosts[name] = host
		}
	}
	services.Hosts = hosts
	return services
}

func nodeProgram(target harness.Target, node cluster.Node) cluster.Program {
	return target.Program(cluster.Place{World: "docker", Node: node, Data: "/data", Peers: target.Services.Names})
}

func checkEqual[T any](t *testing.T, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got, addresses, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestComposeDotEnv(t *testing.T) {
	t.Setenv("STORE_MODE", "shell")
	const compose = `services:
  db: {image: "store:${STORE_TAG:-old}", command: ["${STORE_MODE}"], environment: [STORE_PASSED]}
  extra: {image: extra, profiles: [more]}`
	target := mustCompose(t, "nodes: [db]", compose, ".env", "\ufeffSTORE_TAG=7\r\nSTORE_MODE=file\r\nSTORE_PASSED='a b'\r\nSTORE_OTHER=1\r\nCOMPOSE_PROFILES=more\r\n")
	program := nodeProgram(target, "n1")
	checkEqual(t, []string{"store:7", "shell", "STORE_PASSED=a b"}, slices.Concat([]string{program.Container.Image}, program.Args, program.Env))
	checkEqual(t, []string{"extra"}, slices.Collect(maps.Keys(target.Services.Companions)))

	if _, err := composeTarget(t, "nodes: [db]", compose, ".env", strings.Repeat("#", 256<<10+1)); err == nil || !strings.Contains(err.Error(), "at most 256 KiB") {
		t.Errorf("a large .env: %v", err)
	}
}

func TestComposeListsAllProblems(t *testing.T) {
	_, err := composeTarget(t, "nodes: [db, typo]\nports: [admin]", `services:
  db: {image: store, network_mode: host, post_start: [{command: x}]}
  job: {build: {context: ., ssh: [default]}}`, "Dockerfile", "FROM scratch")
	for _, want := range []string{"5 problems", `"typo"`, "network_mode", "post_start", "ssh is not supported", `no TCP port "admin"`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestComposeBuilds(t *testing.T) {
	target := mustCompose(t, "nodes: [db]", `services:
  db: {build: {context: src, dockerfile: other, target: slim, args: [A=1, STORE_UNSET]}}
  named: {image: named, build: {dockerfile_inline: FROM x}}
  forced: {image: forced, pull_policy: build, build: {dockerfile_inline: FROM x}}
  prebuilt: {image: prebuilt, build: missing}`, "src/other", "FROM scratch")
	dir := filepath.Dir(target.File)
	checkEqual(t, map[string]cluster.Build{
		"rashomon-db": {Context: dir + "/src", Dockerfile: dir + "/src/other", Target: "slim", Args: map[string]string{"A": "1"}},
		"named":       {Context: dir, Dockerfile: dir, Inline: "FROM x", Fallback: true},
		"forced":      {Context: dir, Dockerfile: dir, Inline: "FROM x"},
	}, target.Services.Builds)
	checkEqual(t, "rashomon-db", nodeProgram(target, "n1").Container.Image)
	if len(target.Notes) != 1 || !strings.Contains(target.Notes[0], "the image prebuilt must exist") {
		t.Errorf("notes: %q", target.Notes)
	}
}

func TestComposePorts(t *testing.T) {
	const compose = `services:
  meta: {image: meta}
  a: {image: store, ports: ["53:53/udp", "19092:9092", {name: admin, target: 81}], environment: {ADVERTISED: "localhost:19092"}}
  b: {image: store, ports: [{name: admin, target: 82, published: "8082"}, {name: wire, target: 9093}]}
  c: {image: store, ports: [{name: admin, target: 83}]}`
	const keys = "nodes: [meta, a, b:wire, c:9094]\nports: [admin, metrics:9100]\nroles: [{name: meta}, {name: data, count: 3, serves: true}]\n"
	target := mustCompose(t, keys, compose)
	checkEqual(t, []string{"admin", "metrics"}, target.Ports)
	checkEqual(t, 9092, target.Services.Port)
	checkEqual(t, map[string]cluster.Host{
		"n1": {Ports: map[string]int{"metrics": 9100}},
		"n2": {Ports: map[string]int{"admin": 81, "metrics": 9100}, Published: []cluster.PublishedPort{{Host: 19092, Node: 9092, Required: true}}},
		"n3": {Ports: map[string]int{"": 9093, "admin": 82, "metrics": 9100}, Published: []cluster.PublishedPort{{Host: 8082, Node: 82}}},
		"n4": {Ports: map[string]int{"": 9094, "admin": 83, "metrics": 9100}},
	}, withoutDefaultNames(target.Services).Hosts)

	// Steps do not connect to advertised addresses, so they work even if the port is taken.
	target = mustCompose(t, keys+`client: {read: {http: GET /, address: "{{.Ports.metrics}}"}}`, compose)
	checkEqual(t, []cluster.PublishedPort{{Host: 19092, Node: 9092}}, withoutDefaultNames(target.Services).Hosts["n2"].Published)

	target = mustCompose(t, "nodes: [meta]", compose)
	checkEqual(t, map[string]int{"": cluster.ExposedPort}, withoutDefaultNames(target.Services).Hosts["n1"].Ports)
}

func TestComposeStaticAddresses(t *testing.T) {
	compose := func(peer string) string {
		return `services:
  a: {image: store, expose: [1], command: "--peer ` + peer + `", networks: {one: {ipv4_address: 10.1.0.2}}}
  b: {image: store, expose: [1], networks: {two: {ipv4_address: 10.2.0.2}}}
networks:
  one: {ipam: {config: [{subnet: 10.1.0.0/24, gateway: 10.1.0.254}]}}
  two: {ipam: {config: [{subnet: 10.2.0.0/24}]}}`
	}
	target := mustCompose(t, "nodes: [a, b]", compose("10.2.0.22"))
	checkEqual(t, cluster.Subnet{Prefix: netip.MustParsePrefix("10.1.0.0/24"), Gateway: netip.MustParseAddr("10.1.0.254")}, target.Services.Subnet)

	target = mustCompose(t, "nodes: [a, b]", compose("10.2.0.2:1"))
	checkEqual(t, cluster.Subnet{Prefix: netip.MustParsePrefix("10.2.0.0/24"), Required: true}, target.Services.Subnet)
	checkEqual(t, map[string]cluster.Host{"n2": {Address: netip.MustParseAddr("10.2.0.2")}}, withoutDefaultNames(target.Services).Hosts)

	if _, err := composeTarget(t, "nodes: [a, b]", compose("10.1.0.2,10.2.0.2")); err == nil || !strings.Contains(err.Error(), "b cannot have the address 10.2.0.2") {
		t.Errorf("addresses in two subnets: %v", err)
	}
}

func TestComposeRestartsAndChecks(t *testing.T) {
	target := mustCompose(t, "nodes: [db]", `services:
  db: {image: store, expose: [1], restart: always}
  init: {image: tool, restart: on-failure, depends_on: {db: {condition: service_healthy}}, links: ["db:primary"]}
  few: {image: tool, restart: "on-failure:3", healthcheck: {test: [CMD, slow], timeout: 2m}}
  swarm: {image: tool, deploy: {restart_policy: {condition: on-failure, max_attempts: 1000}}}
  never: {image: tool, restart: "no"}`)
	checkEqual(t, map[string]int{"n1": math.MaxInt32, "init": math.MaxInt32, "few": 3, "swarm": 1000}, target.Services.Restarts)
	slow := cluster.Check{Command: []string{"slow"}, Patience: 90 * time.Second, Timeout: 2 * time.Minute, Interval: 30 * time.Second, Retries: 3}
	checkEqual(t, map[string]cluster.Check{"n1": {}, "few": slow}, target.Services.Checks)
	checkEqual(t, []string{"primary"}, withoutDefaultNames(target.Services).Hosts["n1"].Aliases)
}

func TestComposeSharesDirectories(t *testing.T) {
	target := mustCompose(t, "nodes: [a, b]", `services:
  gen: {image: tool, volumes: ["./certs:/out", "./conf:/conf:ro"]}
  backup: {image: tool, volumes: ["./data:/from", ".:/project:ro"]}
  a:
    image: store
    volumes: ["./certs/a:/certs:ro", "./conf:/conf:ro", "./data:/data", "./wal:/wal"]
    depends_on: {gen: {condition: service_completed_successfully}}
  b: {image: store, volumes: ["./certs:/certs", "./data:/data", "./wal:/wal"]}`, "certs/openssl.cnf", "seed", "conf/x", "x")
	const certs, a = "shared-directory-1", "shared-directory-2"
	gen := target.Services.Companions["gen"].Container
	checkEqual(t, map[string]string{"/out": certs, "/out/a": a}, gen.Volumes)
	checkEqual(t, "seed", string(gen.Files["/out/openssl.cnf"]))
	checkEqual(t, map[string]string{"/certs": a, "/wal": "of-a-3"}, nodeProgram(target, "n1").Container.Volumes)
	checkEqual(t, map[string]string{"/certs": certs, "/certs/a": a, "/wal": "of-b-2"}, nodeProgram(target, "n2").Container.Volumes)
	if len(target.Notes) != 2 || !strings.Contains(target.Notes[0], "a, b, backup each get their own copy") {
		t.Errorf("notes: %q", target.Notes)
	}
	if _, err := os.Stat(filepath.Join(filepath.Dir(target.File), "certs/a")); err == nil {
		t.Error("a directory was created in the project")
	}
}

func TestPropose(t *testing.T) {
	for name, test := range map[string]struct {
		compose string
		want    []string
	}{
		"brokers, not their coordinators or tools": {`services:
  zoo1: {image: zookeeper}
  zoo2: {image: zookeeper}
  zoo3: {image: zookeeper}
  kafka-ui: {image: kafka-ui}
  kafka-viewer: {image: other}
  create-topics: {image: cp-kafka}
  b1: {image: "confluent/cp-kafka:7", ports: ["9092:9092"], volumes: ["./b1:/var/lib/kafka", "./logs1:/var/log/kafka"]}
  b2: {image: "confluent/cp-kafka:7", ports: ["9093:9093"]}`,
			[]string{`name: "kafka"`, `nodes: ["b1:9092", "b2:9093"]`, `data: ["/var/lib/kafka"]`, "# REPLACE"}},
		"routers": {`services:
  router1: {image: mongo, ports: ["1:27017"]}
  shard1: {image: mongo, command: mongod --port 27018}`,
			[]string{`nodes: ["shard1:27018", "router1:27017"]`, `{name: "back", count: 1}`}},
		"one image, several systems": {`services:
  etcd1: {image: demo}
  etcd2: {image: demo}
  patroni1: &p {image: demo, environment: {POSTGRES_PASSWORD: "a@b{{"}}
  patroni2: *p`,
			[]string{`nodes: ["patroni1:5432", "patroni2:5432"]`, "postgres://postgres:a%40b%7B%7B@{{.Address}}/postgres"}},
		"password in .env": {`services: {db: {image: redis, command: "redis-server --requirepass $STORE_SECRET"}}`, []string{`":<REPLACE>@`, "[SET,"}},
		"admin port first": {`services: {db: {image: consul, ports: [8600, 8500]}}`, []string{`"db:8500"`, "/v1/kv/"}},
		"etcd":             {`services: {db: {image: quay.io/coreos/etcd}}`, []string{`"db:2379"`, "/v3/kv/put"}},
		"mysql":            {`services: {db: {image: mariadb}}`, []string{"mysql://root@{{.Address}}/test"}},
		"unknown":          {`services: {"no": {image: mine}}`, []string{`nodes: ["no"]`, "# REPLACE"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := composeDir(t, test.compose, ".env", "STORE_SECRET=hidden")
			text, notes, err := fromfile.Propose(filepath.Join(dir, "compose.yaml"))
			if err != nil || len(notes) > 0 {
				t.Fatal(err, notes)
			}
			for _, want := range test.want {
				if !strings.Contains(string(text), want) {
					t.Errorf("no %s in\n%s", want, text)
				}
			}
			path := filepath.Join(dir, "store.yaml")
			if err := os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "<REPLACE>", "edited")), 0o666); err != nil {
				t.Fatal(err)
			}
			if _, err := fromfile.Target(path); err != nil {
				t.Errorf("%v\n%s", err, text)
			}
		})
	}
}

func TestComposeSubpaths(t *testing.T) {
	target := mustCompose(t, "nodes: ['db1:1', 'db2:1']", `
services:
  db1: {image: a, volumes: [{type: volume, source: all, target: /store, volume: {subpath: one}}]}
  db2: {image: a, volumes: [{type: volume, source: all, target: /store, volume: {subpath: ./more/two/}}]}
  setup: {image: a, volumes: ["all:/all"]}
volumes: {all: {}}
`)
	one, two := nodeProgram(target, "n1").Container.Volumes["/store"], nodeProgram(target, "n2").Container.Volumes["/store"]
	if one == two || one == "all" || two == "all" {
		t.Errorf("the nodes mount %q and %q", one, two)
	}
	checkEqual(t, map[string]string{"/all": "all", "/all/one": one, "/all/more/two": two}, target.Services.Companions["setup"].Container.Volumes)
	_, err := composeTarget(t, "nodes: ['db:1']", "services: {db: {image: a, volumes: [{type: volume, source: a, target: /a, volume: {subpath: ../b}}]}}\nvolumes: {a: {}}")
	if err == nil || !strings.Contains(err.Error(), "is not within the volume a") {
		t.Errorf("a subpath outside its volume: %v", err)
	}
}

func TestComposeDefaultNames(t *testing.T) {
	const services = "services: {db: {image: a, command: '${COMPOSE_PROJECT_NAME}-db-1 db.shop_default'}}"
	target := mustCompose(t, "nodes: ['db:1']", "name: shop\n"+services)
	checkEqual(t, []string{"shop-db-1", "shop-db-1.shop_default", "db.shop_default"}, target.Services.Hosts["n1"].Aliases)
	checkEqual(t, "shop-db-1", nodeProgram(target, "n1").Args[0])
	for dir, want := range map[string]string{"My Shop": "myshop-db-1", "§": "rashomon-db-1"} {
		root := composeDir(t, "", dir+"/compose.yaml", services, "store.yaml", "name: s\nclient: [ask]\nnodes: ['db:1']\ncompose: "+dir+"/compose.yaml")
		target, err := fromfile.Target(filepath.Join(root, "store.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		checkEqual(t, []string{want}, target.Services.Hosts["n1"].Aliases)
	}
}

func TestComposeHealthcheckWithoutTest(t *testing.T) {
	target := mustCompose(t, "nodes: ['db:1']", "services: {db: {image: a, healthcheck: {start_period: 5m, retries: 50}}}")
	checkEqual(t, cluster.Check{Patience: 30 * time.Minute, StartPeriod: 5 * time.Minute, Retries: 50}, target.Services.Checks["n1"])
}
