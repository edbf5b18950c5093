package compose

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
)

func propose(t *testing.T, services string) Proposal {
	t.Helper()
	path := filepath.Join(t.TempDir(), "compose.yaml")
	if err := os.WriteFile(path, []byte("services:"+services), 0o666); err != nil {
		t.Fatal(err)
	}
	proposal, err := Propose(path)
	if err != nil {
		t.Fatal(err)
	}
	return proposal
}

func TestProposedRoles(t *testing.T) {
	row := regexp.MustCompile(`(?m)^([a-z]+)  +(.*?)  `)
	for name, test := range map[string]struct{ services, roles, text string }{
		"an application": {`
  shop: {image: acme/shop, command: "sh -c 'shop migrate && shop run'", ports: [80], environment: {DSN: "postgres://u:p@db/shop"}}
  mails: {image: acme/shop, command: shop worker, ports: [81], environment: {CACHE_HOST: cache}}
  schema: {image: acme/shop, command: shop migrate, depends_on: [db]}
  site: {image: acme/site, ports: [80], depends_on: [shop]}
  adminer: {image: adminer, ports: [8080], depends_on: [db]}
  cache: {image: valkey}
  db: {image: postgres}`,
			"server shop; worker mails; dependency cache, db; job schema; auxiliary adminer, site", `["cache:6379", "db:5432", "shop:80", "mails:81"]`},
		"replicas that are named after their store": {`
  a: &a {image: shop-postgres, ports: [80], depends_on: [db]}
  b: *a
  db: {image: postgres}`,
			"server a, b; dependency db", `count: 2, serves: true`},
		"a second installation": {`
  shop: {image: shop, ports: [80], depends_on: [db]}
  demo-shop: {image: shop, ports: [80], depends_on: [demo-db]}
  db: {image: mysql}
  demo-db: {image: mysql}`,
			"server shop; dependency db; auxiliary demo-db, demo-shop", placeholder},
		"only a cluster": {`
  a: {image: redis}
  b: {image: redis, depends_on: [a]}
  fill: {image: redis, command: redis-cli -h a set k 1}
  shell: {image: busybox, depends_on: [a]}`,
			"server a, b; job fill; auxiliary shell", "[SET,"},
		"roles that wait for each other": {`
  api1: {image: shop, ports: [80]}
  api2: {image: shop, ports: [80], depends_on: [setup]}
  setup: {image: shop, depends_on: [worker]}
  worker: {image: shop, depends_on: [api1]}`,
			"server api1, api2; worker worker; job setup", `["api1:80", "worker", "api2:80"]`},
		"a suite with one server and scripts": {`
  kv: {image: kv}
  policy: {image: kv, command: sh -c /policy.sh, depends_on: [kv]}
  workload: {image: kv, depends_on: [kv]}`,
			"server kv; driver workload; auxiliary policy", "role: workload"},
		"a suite that shares a directory": {`
  kv: {image: kv, volumes: ["./out:/out"]}
  workload: {image: kv, depends_on: [kv], volumes: ["./out:/out"]}`,
			"server kv; auxiliary workload", `nemesis: "pause"`},
	} {
		proposal := propose(t, test.services)
		var rows []string
		for _, match := range row.FindAllStringSubmatch(proposal.Roles, -1) {
			rows = append(rows, match[1]+" "+match[2])
		}
		if got := strings.Join(rows, "; "); got != test.roles || !strings.Contains(string(proposal.Text), test.text) {
			t.Errorf("%s: got %q, want %q and %s in\n%s", name, got, test.roles, test.text, proposal.Text)
		}
	}
}

func TestProposalSaysThatItTestsOnlyTheStore(t *testing.T) {
	got := propose(t, " {db: {image: postgres}, shop: {image: shop, profiles: [full]}}").Roles
	if !strings.Contains(got, "tests postgres itself") || !strings.Contains(got, "enables them: shop") {
		t.Error(got)
	}
}

func TestProposalForAPrimaryWithReplicas(t *testing.T) {
	const (
		primary = "a: {image: postgres, environment: {POSTGRES_USER: app, POSTGRES_PASSWORD: pw, POSTGRES_DB: shop}}"
		login   = "postgres://app:pw@{{.Address}}/shop"
		redis   = "a: {image: redis, command: --requirepass pw}, b: {image: redis, command: --replicaof a 6379}"
	)
	for _, test := range []struct {
		services, client string
		fixed            bool
	}{
		{primary + ", b: {image: postgres, command: sh -c 'pg_basebackup -h a; exec postgres'}", login, true},
		{primary + ", replica: {image: postgres, ports: [5432], environment: {POSTGRES_PASSWORD: other}}", login, true},
		{primary + ", b: {image: postgres, environment: {POSTGRESQL_MASTER_HOST: a}}", login, true},
		{primary + ", b: {image: postgres}", login, false},
		{primary + ", replica: {image: postgres}, pool: {image: pgpool}", login, false},
		{"a: {image: mysql, environment: {MYSQL_ROOT_PASSWORD_FILE: /pw}}, slave: {image: mysql}", "root:" + placeholder + "@", true},
		{redis, ":pw@", true},
		{redis + ", c: {image: redis, command: redis-sentinel /s.conf}", ":pw@", false},
		{"a: {image: redis}, replica: {image: redis, command: --cluster-enabled yes}", "[SET,", false},
		{"a: {image: etcd}, replica: {image: etcd}", "/v3/kv/put", false},
	} {
		text := string(propose(t, " {"+test.services+"}").Text)
		if !strings.Contains(text, test.client) || strings.Contains(text, "\nfailover: false") != test.fixed {
			t.Errorf("%s: want %s, and a fixed primary: %v, in\n%s", test.services, test.client, test.fixed, text)
		}
	}
}

func TestProposedPortFollowsTheServersFlags(t *testing.T) {
	for command, port := range map[string]string{
		`postgres -c port=5433`:                                         "5433",
		`-c fsync=on -cport=5433`:                                       "5433",
		`postgres -p 5433`:                                              "5433",
		`postgres -p5433`:                                               "5433",
		`postgres --port=5000 --port=5433`:                              "5433",
		`postgres -D /var/lib/psql -p 5433`:                             "5433",
		`sh -c "exec postgres -c 'port=5433'"`:                          "5433",
		`sh -c "pg_basebackup --port=5000 && exec postgres -p 5433"`:    "5433",
		`sh -ec "until pg_isready -p 5000; do sleep 1; done; postgres"`: "5432",
		`sh -c "postgres & psql -h other -p 5000; wait"`:                "5432",
		`postgres -c export=5000 -p 2`:                                  "5432",
	} {
		text := string(propose(t, "\n  db:\n    image: postgres\n    command: "+command).Text)
		if !strings.Contains(text, `["db:`+port+`"]`) {
			t.Errorf("%s: want port %s in\n%s", command, port, text)
		}
	}
}

func TestNamedVolumeOfOneLetter(t *testing.T) {
	for _, rest := range []string{":/store", ":/store/:rw", ":/store:ro"} {
		with := func(name string) Proposal {
			return propose(t, " {db: {image: redis, volumes: ['"+name+rest+"']}}\nvolumes: {"+name+": {}}")
		}
		if got, want := with("d"), with("disk"); !reflect.DeepEqual(got, want) {
			t.Errorf("d%s: got %q and\n%s\nwant %q and\n%s", rest, got.Notes, got.Text, want.Notes, want.Text)
		}
	}
}
