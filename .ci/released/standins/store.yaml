name: store
program: [gostore, -id, "{{.Node}}", -listen, "{{.Listen}}", -dir, "{{.Data}}", -peers, '{{join "," "%s=%s" .Peers}}']
failover: false
trial: {world: process, nodes: 3, rate: 60}
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
