# Locks in Redis. See bugs.tsv.
name: redis-lock
options:
  bug: [none, unchecked-release]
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
      -store, '{{.AddressOf "store"}}']
client:
  acquire: {http: "POST /locks/{{.Key}}/{{.Client}}"}
  release: {http: "DELETE /locks/{{.Key}}/{{.Client}}"}
