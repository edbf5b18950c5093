name: election
ports: [peer]
roles:
  - name: etcd
    count: 1
    dependency: true
    program: [etcd, --data-dir, "{{.Data}}/etcd", --listen-client-urls, "http://{{.Listen}}",
      --advertise-client-urls, "http://{{.Listen}}", --listen-peer-urls, "http://{{.Ports.peer.Listen}}"]
  - name: worker
    count: 3
    go: .
    args: [-name, "{{.Node}}", -listen, "{{.Listen}}", -etcd, '{{.AddressOf "etcd"}}']
    leader: {http: GET /status, answer: '{{if .Reply.leads}}ok{{else}}no{{end}}'}
claims: {guarantees: [one leader within 5s]}
