name: careless
go: .
args: ["{{.Listen}}", "{{.Peers.n1}}", "{{.Node}}", "{{.Options.mistake}}"]
options:
  mistake: [none, goroutine, timeout, descriptor, accepted, race, uptime]
failover: false
claims: {cap: AP, guarantees: [converges]}
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
