package compose

import (
	"os"
	"path/filepath"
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
