# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# The same system as store.yaml, with a shell script as the client. Requires bash.
name: python-store-shell
failover: false
claims: {survives: kill} # the server does not sync its journal
program: [python3, "{{.Dir}}/server.py", "{{.Node}}", "{{.Listen}}", "{{.Peers.n1}}", none]
client: [bash, client.sh]
workloads: [register, counter]
ready: read
logs:
  patterns: [Traceback]
