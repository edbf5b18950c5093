name: deadlock
go: .
args: ["{{.Listen}}"]
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
failover: false
trial: {nodes: 1, rate: 50, duration: 1s}
