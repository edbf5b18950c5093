# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# Uses three Compose services as nodes. The others are auxiliary services, which faults do not affect.
# rashomon run ./store.yaml --nemesis partition,kill,powerloss
name: etcd-compose
claims: {cap: CP}
compose: compose.yml
nodes: [db1, db2, db3]
client:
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
