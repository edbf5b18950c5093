package compose_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestProposeReadsPortsFromTheEnvironment(t *testing.T) {
	for _, test := range []struct{ service, node, note string }{
		{`image: patroni, environment: {PATRONI_POSTGRESQL_LISTEN: "db:6101", PATRONI_RESTAPI_LISTEN: "db:8008"}`, "db:6101", ""},
		{`image: patroni, ports: [8008], environment: {PATRONI_POSTGRESQL_LISTEN: "127.0.0.1,0.0.0.0:6101"}`, "db:6101", ""},
		{`image: patroni, environment: {PATRONI_ETCD3_PORT: 2379}`, "db:5432", ""},
		{`image: postgres, environment: [PGPORT=5433]`, "db:5433", ""},
		{`image: redis, environment: {REDIS_PORT_NUMBER: 7000, REDIS_MASTER_PORT_NUMBER: 6379, REDIS_SENTINEL_PORT: 26379}`, "db:7000", ""},
		{`image: redis, command: --port 7001, environment: {REDIS_PORT: 7000}`, "db:7001", ""},
		{`image: etcd, environment: {ETCD_LISTEN_CLIENT_URLS: "http://localhost:1234,http://[::]:3379/", ETCD_LISTEN_PEER_URLS: "http://db:3380"}`, "db:3379", ""},
		{`image: kafka, environment: {KAFKA_LISTENERS: "CONTROLLER://:9093,PLAINTEXT://:9092"}`, "db:9092", ""},
		{`image: opensearch, environment: {http.port: 9201, transport.port: 9301}`, "db:9201", ""},
		{`image: mine, environment: {HTTP_ADDR: ":8080", RAFT_ADDR: ":7000", LISTEN_BACKLOG: 1024}`, "db:8080", ""},
		{`image: mine, environment: {STORE_HOST: proxy, STORE_PORT: 81, CACHE_ADDR: "proxy:82", PORT: 70000}`, "db", ""},
		{`image: mine, ports: [9000, 8080], environment: {PORT: 8080}`, "db:8080", ""},
		{`image: mine, ports: [9000], environment: {SYNC_PORT: 8080}`, "db:9000", "SYNC_PORT names port 8080"},
		{`image: mine, ports: [80, 81], environment: {MINE_DEMO_ADDR: ":81"}`, "db:80", "MINE_DEMO_ADDR names port 81"},
		{`image: mine, environment: {DB_PORT: 5432}, healthcheck: {test: "curl localhost:81/up"}`, "db:81", ""},
		{`image: mine, environment: {A_PORT: 81, B_PORT: 82}`, "db:81", "B_PORT names port 82"},
	} {
		dir := composeDir(t, "services: {proxy: {image: haproxy}, db: {"+test.service+"}}")
		text, notes, err := fromfile.Propose(filepath.Join(dir, "compose.yaml"))
		if err != nil || !strings.Contains(string(text), `nodes: ["`+test.node+`"]`) {
			t.Errorf("%s: want the node %s, got %v\n%s", test.service, test.node, err, text)
		}
		if got := strings.Join(notes, "\n"); !strings.Contains(got, test.note) || (got == "") != (test.note == "") {
			t.Errorf("%s: the notes are %q, want %q", test.service, got, test.note)
		}
	}
}
