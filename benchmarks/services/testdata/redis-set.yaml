# A set of members in Redis. See bugs.tsv.
name: redis-set
options:
  bug: [none, error-as-rejection, write-behind]
  stage: [bug, partial, right]
roles:
  - name: store
    count: 1
    dependency: true
    program: [redis-server, --dir, "{{.Data}}", --appendonly, "yes", --protected-mode, "no",
      --bind, "{{host .Listen}}", --port, "{{port .Listen}}"]
  - name: api
    count: 3
    serves: true
    go: .
    args: [-listen, "{{.Listen}}", -bug, "{{.Options.bug}}", -stage, "{{.Options.stage}}",
      -store, '{{.AddressOf "store"}}', -spool, "{{.Data}}/spool"]
client:
  add: {http: "POST /members/{{.Value}}"}
  read-all: {http: GET /members}
claims: # with a buffer, a new member may show late, but must not be lost
  expect: ['{{if eq .Options.bug "write-behind"}}stale read{{end}}']
