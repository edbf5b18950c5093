name: store
go: ./server
args: ["{{.Listen}}", "{{.Data}}"]
failover: false
client:
  read: {http: "POST /{{.Key}}"}
  write: {http: "POST /{{.Key}}?{{.Value}}"}
