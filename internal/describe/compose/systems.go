package compose

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A knownSystem is what Propose knows about a popular system.
type knownSystem struct {
	words []string // that identify it in the name of a service or an image
	port  int      // its default client port
	// supports is true if it usually stores the metadata of another system.
	supports bool
	// fixedPrimary is true if its replicas take over only when a further component promotes them.
	fixedPrimary bool
	// client returns the target file's client or database section. It is nil if no step speaks the protocol.
	client func(credentials) string
}

// knownSystems lists a system before those whose names often appear in its own images' names.
var knownSystems = []knownSystem{
	{words: []string{"zookeeper", "zoo", "zk"}, port: 2181, supports: true},
	{words: []string{"keeper"}, port: 9181, supports: true},
	{words: []string{"etcd"}, port: 2379, supports: true, client: etcdClient},
	{words: []string{"consul"}, port: 8500, supports: true, client: consulClient},
	{words: []string{"pd"}, port: 2379, supports: true},
	{words: []string{"sentinel"}, port: 26379, supports: true},
	{words: []string{"redis", "valkey", "keydb", "dragonfly"}, port: 6379, fixedPrimary: true, client: redisClient},
	{words: []string{"cockroach", "cockroachdb", "crdb", "roach"}, port: 26257, client: cockroachClient},
	{words: []string{"postgres", "postgresql", "patroni", "spilo", "postgis", "timescaledb", "pgvector"}, port: 5432, fixedPrimary: true, client: postgresClient},
	{words: []string{"mysql", "mariadb", "galera", "percona"}, port: 3306, fixedPrimary: true, client: mysqlClient},
	{words: []string{"tidb"}, port: 4000, client: mysqlClient},
	{words: []string{"tikv"}, port: 20160},
	{words: []string{"kafka", "redpanda"}, port: 9092},
	{words: []string{"mongo", "mongodb"}, port: 27017},
	{words: []string{"cassandra", "scylla", "scylladb"}, port: 9042},
	{words: []string{"elasticsearch", "opensearch"}, port: 9200},
	{words: []string{"clickhouse"}, port: 8123},
	{words: []string{"rabbitmq"}, port: 5672},
	{words: []string{"nats"}, port: 4222},
	{words: []string{"nacos"}, port: 8848},
	{words: []string{"minio"}, port: 9000},
	{words: []string{"rqlite"}, port: 4001},
	{words: []string{"memcached"}, port: 11211},
	{words: []string{"mssql", "sqlserver"}, port: 1433},
	{words: []string{"couchdb"}, port: 5984},
	{words: []string{"influxdb"}, port: 8086},
	{words: []string{"meilisearch"}, port: 7700},
	{words: []string{"solr"}, port: 8983},
	{words: []string{"qdrant"}, port: 6333},
}

// imageName returns the last element of a service's image without its tag, or its build context.
func imageName(service types.ServiceConfig) string {
	if service.Image == "" && service.Build != nil {
		return path.Base(service.Build.Context)
	}
	name, _, _ := strings.Cut(service.Image, "@")
	name, _, _ = strings.Cut(path.Base(name), ":")
	return name
}

// systemOf returns the system that a service runs, or nil. One image may run several systems, so a
// service's name takes precedence.
func systemOf(service types.ServiceConfig) *knownSystem {
	image := service.Image
	if service.Build != nil { // The name of a project's directory or image often includes its store.
		image, _, _ = strings.Cut(buildStage(service.Build), "\n")
	}
	image, _, _ = strings.Cut(path.Base(strings.Replace(image, "/server", "", 1)), ":") // as in mssql/server:2022
	for _, name := range []string{service.Name, image} {
		if i := slices.IndexFunc(knownSystems, func(s knownSystem) bool { return hasWord(name, s.words...) }); i >= 0 {
			return &knownSystems[i]
		}
	}
	return nil
}

// credentials finds user names and passwords in a service's settings.
type credentials struct {
	service types.ServiceConfig
	source  string // the Compose file's text
}

// setting returns the first of the environment variables that is set. The user must supply one that is in a file.
func (c credentials) setting(names ...string) string {
	return cmp.Or(xslices.Map(names, func(name string) string {
		if valueOf(c.service.Environment[name+"_FILE"]) != "" {
			return placeholder
		}
		return valueOf(c.service.Environment[name])
	})...)
}

// secret returns a password if it is written in the Compose file. One from .env or the environment
// must not end up in a file that may be committed.
func (c credentials) secret(password string) string {
	if !strings.Contains(c.source, password) {
		return placeholder
	}
	return password
}

func (c credentials) database(scheme, user, password, name string) string {
	login := url.User(user)
	if password != "" {
		login = url.UserPassword(user, c.secret(password))
	}
	address := scheme + "://" + login.String() + "@{{.Address}}/" + url.PathEscape(name)
	return fmt.Sprintf("database:\n  url: %q\n", strings.ReplaceAll(address, url.PathEscape(placeholder), placeholder))
}

func postgresClient(c credentials) string {
	user := cmp.Or(c.setting("POSTGRES_USER", "POSTGRESQL_USERNAME", "PATRONI_SUPERUSER_USERNAME"), "postgres")
	password := c.setting("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD", "PATRONI_SUPERUSER_PASSWORD", "PGPASSWORD_SUPERUSER")
	return c.database("postgres", user, password, cmp.Or(c.setting("POSTGRES_DB", "POSTGRESQL_DATABASE"), "postgres"))
}

func cockroachClient(c credentials) string { return c.database("postgres", "root", "", "defaultdb") }

func mysqlClient(c credentials) string {
	return c.database("mysql", "root", c.setting("MYSQL_ROOT_PASSWORD", "MARIADB_ROOT_PASSWORD"), cmp.Or(c.setting("MYSQL_DATABASE", "MARIADB_DATABASE"), "test"))
}

var requirepass = regexp.MustCompile(`--requirepass\s+["']?([^\s"']+)`)

func redisClient(c credentials) string {
	password, address := c.setting("REDIS_PASSWORD", "VALKEY_PASSWORD"), ""
	if match := requirepass.FindStringSubmatch(commandOf(c.service)); match != nil {
		password = match[1]
	}
	if password != "" {
		address = fmt.Sprintf(", address: %q", ":"+strings.ReplaceAll(c.secret(password), "{{", `{{"{{"}}`)+"@{{.Address}}")
	}
	return fmt.Sprintf(`client:
  read: {redis: [GET, "{{.Key}}"]%s}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]%[1]s}
`, address)
}

func etcdClient(credentials) string {
	return `client:
  read:
    http: POST /v3/kv/range
    body: '{"key": "{{base64 .Key}}"}'
    answer: '{{if eq .Status 200}}ok {{range .Reply.kvs}}{{unbase64 .value}}{{end}}{{end}}'
  write:
    http: POST /v3/kv/put
    body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
leader:
  http: POST /v3/maintenance/status
  body: '{}'
  answer: '{{if eq .Reply.leader .Reply.header.member_id}}ok {{.Reply.raftTerm}}{{else}}no{{end}}'
`
}

func consulClient(credentials) string {
	return `client:
  read: {http: "GET /v1/kv/{{.Key}}?raw&consistent"}
  write: {http: "PUT /v1/kv/{{.Key}}", body: "{{.Value}}"}
`
}

func commandOf(service types.ServiceConfig) string {
	return strings.Join(slices.Concat(service.Entrypoint, service.Command), " ")
}
