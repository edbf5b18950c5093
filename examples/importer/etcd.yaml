# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# The same importer against etcd. It needs etcd and etcdctl. The trial passes.
name: etcd-import
trial: {nodes: 3}
program:
  - etcd
  - --name={{.Node}}
  - --data-dir={{.Data}}/etcd
  - --listen-client-urls=http://{{.Listen}}
  - --advertise-client-urls=http://{{.Listen}}
  - --listen-peer-urls=http://{{.Ports.peer.Listen}}
  - --initial-advertise-peer-urls=http://{{.Ports.peer.Public}}
  - --initial-cluster={{join "," "%s=http://%s" (.At "peer")}}
ports: [peer]
drivers:
  load: {run: [./import.sh, etcd, "{{.Address}}"]}
  check: {run: [./verify.sh, etcd, "{{.Address}}"]}
