name: costly
go: .
args: ["{{.Listen}}"]
init: {files: {state: "0"}}
failover: false
trial: {nodes: 1, workload: unique-ids, nemesis: kill, duration: 5s}
client:
  generate: {http: POST /}
ready: {http: POST /}
