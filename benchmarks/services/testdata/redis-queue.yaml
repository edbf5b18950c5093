# Job queues in Redis. See bugs.tsv.
name: redis-queue
options:
  bug: [none, retried-push]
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
  enqueue: {http: "POST /jobs/{{.Key}}/{{.Value}}"}
  dequeue: {http: "DELETE /jobs/{{.Key}}"}
