# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# etcd with a shell script as the client. Requires etcd and curl. Run it with --timeout 1s.
name: etcd-shell
claims: {cap: CP}
program:
  - etcd
  - --name={{.Node}}
  - --data-dir={{.Data}}/etcd
  - --listen-client-urls=http://{{.Listen}}
  - --advertise-client-urls=http://{{.Listen}}
  - --listen-peer-urls=http://{{.Ports.peer.Listen}}
  - --initial-advertise-peer-urls=http://{{.Ports.peer.Public}}
  - --initial-cluster={{join "," "%s=http://%s" (.At "peer")}}
  - --initial-cluster-state={{if .Joins}}existing{{else}}new{{end}}
  - --heartbeat-interval=50
  - --election-timeout=500
  - --log-level=warn
image: quay.io/coreos/etcd:v3.5.21
ports: [peer]

client: [sh, etcd.sh]
workloads: [register]
ready: read

leader:
  http: POST /v3/maintenance/status
  body: '{}'
  answer: '{{if eq .Reply.leader .Reply.header.member_id}}ok {{.Reply.raftTerm}}{{else}}no{{end}}'
logs:
  patterns: ['"level":"(panic|fatal)"']
  ignore: [input/output error, no space left on device] # a member gives up when its disk fails
