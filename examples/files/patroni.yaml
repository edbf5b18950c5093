# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# PostgreSQL under Patroni, with etcd behind it and HAProxy in front: rashomon run ./patroni.yaml
# It needs Debian's patroni, python3-etcd, postgresql-15, etcd-server and haproxy.
# The trial passes. With --nemesis pause:leader, Patroni 3.0.2 can lose commits, which 3.0.3 has fixed.
name: patroni
trial: {nemesis: "partition,kill"}
port: 5432
ports: [api]
roles:
  - name: etcd
    count: 1
    dependency: true
    program: [etcd, --data-dir, "{{.Data}}/etcd", --listen-client-urls, "http://{{.Listen}}", --advertise-client-urls, "http://{{.Listen}}"]
  - name: pg
    count: 3
    program: [patroni, patroni.yml]
    leader: {http: GET /leader, address: "{{.Ports.api}}", answer: '{{if eq .Status 200}}ok{{else}}no{{end}}'}
    ready: {http: GET /readiness, address: "{{.Ports.api}}"}
    files:
      patroni.yml: |
        scope: trial
        name: {{.Node}}
        restapi: {listen: "{{.Ports.api.Listen}}", connect_address: "{{.Ports.api.Public}}"}
        etcd3: {host: "{{.AddressOf "etcd"}}"}
        bootstrap:
          initdb: [no-sync, {auth: trust}]
          dcs: {ttl: 7, loop_wait: 1, retry_timeout: 3, synchronous_mode: true,
                synchronous_mode_strict: true, postgresql: {use_pg_rewind: true}}
        postgresql:
          listen: "{{.Listen}}"
          connect_address: "{{.Listen}}"
          bin_dir: /usr/lib/postgresql/15/bin
          data_dir: {{.Data}}/data
          pgpass: {{.Data}}/pgpass
          parameters: {unix_socket_directories: "", dynamic_shared_memory_type: mmap, wal_keep_size: 256MB}
          pg_hba: ["host all,replication all all trust"]
          authentication: {superuser: {username: postgres}, replication: {username: postgres}}
  - name: proxy
    count: 2
    serves: true
    program: [/usr/sbin/haproxy, -n, "200", -f, haproxy.cfg]
    ready: {http: GET /ready, address: "{{.Ports.api}}"}
    files:
      haproxy.cfg: |
        frontend status
          bind {{.Ports.api.Listen}}
          mode http
          monitor-uri /ready
          monitor fail unless { nbsrv(primary) eq 1 }
        listen primary
          bind {{.Listen}}
          timeout connect 1s
          option httpchk GET /primary
          default-server inter 500ms fall 2 rise 1 on-marked-down shutdown-sessions
          {{range $node, $address := .Of "pg" .Peers}}
          server {{$node}} {{$address}} check port {{port (index $.Public $node "api")}}
          {{end}}
database: {url: "postgres://postgres@{{.Address}}/postgres?sslmode=disable"}
claims: {guarantees: [linearizable writes], forbid: [lost commit]} # a new proxy briefly sends reads to standbys
