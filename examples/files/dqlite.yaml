# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# dqlite, through the key-value demo of go-dqlite. Requires dqlite-demo and dqlite.
name: dqlite
claims: {cap: CP}
trial: {nodes: 3}
program:
  - dqlite-demo
  - --verbose
  - --dir={{.Data}}
  - --api={{.Listen}}
  - --db={{.IP}}:9001
  - '--join={{if ne .Node "n1"}}{{.IPs.n1}}:9001{{end}}'
client: # the demo reports errors with status 200
  read:
    http: GET /{{.Key}}
    answer: '{{if contains "no rows in result set" .Reply}}ok{{else if hasPrefix "Error" .Reply}}fail: {{.Reply}}{{end}}'
  write:
    http: PUT /{{.Key}}
    body: "{{.Value}}"
    answer: '{{if eq (trim .Reply) "done"}}ok{{else if contains "database is locked" .Reply}}fail: locked{{else}}unknown: {{.Reply}}{{end}}'
leader:
  run: [dqlite, -s, "{{.IP}}:9001", demo, .leader]
  answer: '{{if eq (trim .Reply) (print .IP ":9001")}}ok{{else}}no{{end}}'
