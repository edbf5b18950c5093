# A key-value store that is replicated with Multi-Paxos.
name: paxosstore
go: .
ports: [peer]
args:
  - "--id={{.Node}}"
  - "--listen={{.Listen}}"
  - "--peer-listen={{.Ports.peer.Listen}}"
  - '--peers={{join "," "%s=%s" (.At "peer")}}'
  - "--dir={{.Data}}"
  - "--bug={{.Options.bug}}"
options:
  bug: [none, b1, b2, b3, b4, b5, b6, b7, b8, b9, b10, b11, b12]
client:
  read: {http: "GET /kv/{{.Key}}"}
  write: {http: "PUT /kv/{{.Key}}", body: "{{.Value}}"}
  cas: {http: "PUT /kv/{{.Key}}?expected={{.Expected}}", body: "{{.Value}}"}
ready: read
leader: {http: GET /status, answer: '{{if .Reply.leading}}ok {{.Reply.ballot}}{{else}}no{{end}}'}
claims: {cap: CP, available: majority}
