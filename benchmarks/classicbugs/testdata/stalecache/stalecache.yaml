name: stalecache
go: .
args: ["{{.Listen}}"]
failover: false
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
