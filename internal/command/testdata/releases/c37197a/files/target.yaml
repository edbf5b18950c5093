# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# etcd, by the HTTP interface that each member has. Needs etcd.
name: etcd-http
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
  - --strict-reconfig-check=false # else members cannot change until all have been connected for 5 s
  - --log-level=warn
image: quay.io/coreos/etcd:v3.5.21
ports: [peer]

client:
  read:
    http: POST /v3/kv/range
    body: '{"key": "{{base64 .Key}}"}'
    answer: '{{if eq .Status 200}}ok {{range .Reply.kvs}}{{unbase64 .value}}{{end}}{{end}}'
  write:
    http: POST /v3/kv/put
    body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
  cas:
    http: POST /v3/kv/txn
    body: |
      {"compare": [{"key": "{{base64 .Key}}", "target": "VALUE", "value": "{{base64 .Expected}}"}],
       "success": [{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}}],
       "failure": [{"request_range": {"key": "{{base64 .Key}}"}}]}
    answer: |
      {{if eq .Status 200}}{{if .Reply.succeeded}}ok{{else}}no
      {{range .Reply.responses}}{{range .response_range.kvs}}{{unbase64 .value}}{{end}}{{end}}{{end}}{{end}}

leader:
  http: POST /v3/maintenance/status
  body: '{}'
  answer: '{{if eq .Reply.leader .Reply.header.member_id}}ok {{.Reply.raftTerm}}{{else}}no{{end}}'
members:
  list:
    http: POST /v3/cluster/member/list
    body: '{}'
    answer: 'ok {{range .Reply.members}}{{index .peerURLs 0}}={{.ID}} {{end}}'
  join: {http: POST /v3/cluster/member/add, body: '{"peerURLs": ["http://{{.Member.Ports.peer}}"]}'}
  leave: {http: POST /v3/cluster/member/remove, body: '{"ID": "{{.Member.ID}}"}'}
logs: {patterns: ['"level":"(panic|fatal)"']}
