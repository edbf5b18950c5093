# This is careless.yaml with a leak, and with the declaration that its failure suggests.
name: careless
go: .
args: ["{{.Listen}}", "{{.Peers.n1}}", "{{.Node}}", goroutine]
failover: false
claims: {cap: AP, guarantees: [converges], allow: [leak]}
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
