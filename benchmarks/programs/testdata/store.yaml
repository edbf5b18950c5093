name: python-store
failover: false
options:
  sync: ["yes", "no"]
program: [/usr/bin/python3, "{{.Dir}}/store.py", "{{.Listen}}", "{{.Options.sync}}"]
prepare: {run: [sh, -c, "echo prepared {{.Address}}"]}
client: [/usr/bin/python3, client.py]
workloads: [register]
lacks: [cas]
ready: read
trial: {nodes: 1, concurrency: 3}
