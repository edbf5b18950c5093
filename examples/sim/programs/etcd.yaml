# etcd, built from its published module and run in the deterministic simulation.
#
#   rashomon hunt etcd.yaml
#   rashomon hunt etcd.yaml:version=v3.6.17,upgrade=v3.7.4  # mixes two releases
name: etcd
go: go.etcd.io/etcd/server/v3@{{.Options.version}}
options: {version: [v3.7.4, v3.6.17]}
downgrade: false # once all members run a higher minor version
claims: {cap: CP}
ports: [peer]
args:
  - --name={{.Node}}
  - --data-dir={{.Data}}/etcd
  - --listen-client-urls=http://{{.Listen}}
  - --advertise-client-urls=http://{{.Listen}}
  - --listen-peer-urls=http://{{.Ports.peer.Listen}}
  - --initial-advertise-peer-urls=http://{{.Ports.peer.Public}}
  - --initial-cluster={{join "," "%s=http://%s" (.At "peer")}}
client:
  read:
    http: POST /v3/kv/range
    body: '{"key": "{{base64 .Key}}"}'
    answer: '{{if eq .Status 200}}ok {{range .Reply.kvs}}{{unbase64 .value}}{{end}}{{else}}fail: HTTP status {{.Status}}{{end}}'
  write:
    http: POST /v3/kv/put
    body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
  cas:
    http: POST /v3/kv/txn
    body: |
      {"compare": [{"key": "{{base64 .Key}}", "target": "VALUE", "value": "{{base64 .Expected}}"}],
       "success": [{"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}}]}
    answer: '{{if eq .Status 200}}{{if .Reply.succeeded}}ok{{else}}no{{end}}{{end}}'
  # The kv and lease workloads
  get:
    http: POST /v3/kv/range
    body: '{"key": "{{base64 .Key}}"}'
    answer: &entries |
      {{if eq .Status 200}}ok revision={{.Reply.header.revision}} count={{.Reply.count}}
        {{range .Reply.kvs}} {{unbase64 .key}}={{unbase64 .value}}@{{.mod_revision}} {{end}}
      {{else if contains "has been compacted" .Reply}}no{{end}}
  range:
    http: POST /v3/kv/range
    body: |
      {"key": "{{base64 (or .Key .Prefix)}}", "range_end": "{{base64 .End}}",
       "revision": {{.Revision}}, "limit": {{.Limit}}, "count_only": {{.CountOnly}}}
    answer: *entries
  put:
    http: POST /v3/kv/put
    body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
    answer: '{{if eq .Status 200}}ok revision={{.Reply.header.revision}}{{end}}'
  del:
    http: POST /v3/kv/deleterange
    body: '{"key": "{{base64 .Key}}"}'
    answer: '{{if eq .Status 200}}ok revision={{.Reply.header.revision}} count={{.Reply.deleted}}{{end}}'
  kv-txn:
    http: POST /v3/kv/txn
    body: |
      {{define "steps"}}[{{range $i, $step := .}}{{if $i}},{{end}}
        {{if eq .Op "put"}} {"request_put": {"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}}
        {{else if eq .Op "del"}} {"request_delete_range": {"key": "{{base64 .Key}}"}}
        {{else}} {"request_range": {"key": "{{base64 (or .Key .Prefix)}}", "range_end": "{{base64 .End}}",
          "revision": {{.Revision}}, "limit": {{.Limit}}, "count_only": {{.CountOnly}} }}
        {{end}}{{end}}]{{end}}
      {"compare": [{{range $i, $condition := .If}}{{if $i}},{{end}} {"key": "{{base64 .Key}}",
        {{if .Absent}} "target": "VERSION", "version": 0
        {{else if .Revision}} "target": "MOD", "mod_revision": {{.Revision}}
        {{else}} "target": "VALUE", "value": "{{base64 .Value}}" {{end}} }{{end}}],
       "success": {{template "steps" .Then}}, "failure": {{template "steps" .Else}} }
    answer: |
      {{if eq .Status 200}}{{if .Reply.succeeded}}ok{{else}}no{{end}} revision={{.Reply.header.revision}}
        {{range .Reply.responses}};
          {{with .response_delete_range}} count={{.deleted}} {{end}}
          {{with .response_range}} count={{.count}}
            {{range .kvs}} {{unbase64 .key}}={{unbase64 .value}}@{{.mod_revision}} {{end}}
          {{end}}
        {{end}}
      {{end}}
  compact: {http: POST /v3/kv/compaction, body: '{"revision": {{.Revision}}}'}
  create-lease:
    http: POST /v3/lease/grant
    body: '{"TTL": {{.TTLSeconds}}}'
    answer: '{{if eq .Status 200}}ok lease={{.Reply.ID}} ttl={{.Reply.TTL}}{{end}}'
  grant:
    http: POST /v3/kv/put
    body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}", "lease": "{{.Lease}}"}'
  renew:
    http: POST /v3/lease/keepalive
    body: '{"ID": "{{.Lease}}"}'
    answer: '{{with .Reply.result}}{{if .TTL}}ok{{else}}no{{end}}{{end}}'
leader:
  http: POST /v3/maintenance/status
  body: '{}'
  answer: '{{if eq .Reply.leader .Reply.header.member_id}}ok {{.Reply.raftTerm}}{{else}}no{{end}}'
maintenance:
  transfer:
    - http: POST /v3/cluster/member/list
      body: '{}'
      answer: 'ok {{range .Reply.members}}{{if eq .name $.Member.Node}}{{.ID}}{{end}}{{end}}'
    - {http: POST /v3/maintenance/transfer-leadership, body: '{"targetID": "{{.Previous}}"}'}
  compact:
    - {http: POST /v3/maintenance/status, body: '{}', answer: 'ok {{.Reply.header.revision}}'}
    - {http: POST /v3/kv/compaction, body: '{"revision": "{{.Previous}}", "physical": true}'}
  defrag: {http: POST /v3/maintenance/defragment, body: '{}'}
logs:
  patterns: ['"level":"(panic|fatal)"']
  ignore: [input/output error, no space left on device] # a member gives up when its disk fails
