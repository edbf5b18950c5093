# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# dqlite, through the key-value demo of go-dqlite. Requires dqlite-demo, dqlite and curl.
name: dqlite
claims: {cap: CP}
trial: {nodes: 3}
program: # the demo can exit if two nodes join at once, so a new node waits for the one before it
  - sh
  - -c
  - >-
    until [ -e {{.IP}}:9001/info.yaml ] || [ {{.Node}} = n1 ] || curl -so /dev/null n$(({{slice .Node 1}} - 1)):{{port .Listen}}/up; do sleep 0.1; done;
    exec dqlite-demo --verbose --dir="$PWD" --api={{.Listen}} --db={{.IP}}:9001 {{if ne .Node "n1"}}--join={{.IPs.n1}}:9001{{end}}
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
