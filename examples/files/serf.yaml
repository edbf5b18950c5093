# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# A set whose elements spread as Serf events, which are gossiped over UDP. Requires serf.
name: serf
claims: {cap: AP, expect: [stale read, lost commit, replica diverged]} # events are delivered late, or not at all
failover: false
trial: {workload: set, nemesis: partition, rate: 20}
program:
  - serf
  - agent
  - -node={{.Node}}
  - -bind={{.IP}}
  - -rpc-addr={{.Listen}}
  - -event-handler=user:add=cat >>{{.Data}}/set
prepare:
  run: [sh, -c, 'serf join -rpc-addr={{.Address}} {{range .Peers}}{{host .}} {{end}}']
ready:
  run: [serf, members, "-rpc-addr={{.Address}}", -status=alive]
  answer: '{{if eq (len (split "\n" (trim .Reply))) (len .Peers)}}ok{{else}}no{{end}}'
client:
  add: {run: [serf, event, "-rpc-addr={{.Address}}", -coalesce=false, add, "{{.Value}}"], answer: ok}
  read-all: {run: [sh, -c, 'touch "$0" && cat "$0"', "{{.Data}}/set"], answer: "ok {{.Reply}}"}
