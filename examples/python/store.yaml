# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# The target file for server.py. See docs/reference/target-file.md for all keys.
name: python-store
failover: false # n1 is always the primary
claims: {survives: kill} # the server does not sync its journal
options:
  bug: [none, stale-reads, lost-writes, double-retry] # select one with store.yaml:bug=stale-reads
program: [python3, "{{.Dir}}/server.py", "{{.Node}}", "{{.Listen}}", "{{.Peers.n1}}", "{{.Options.bug}}"]
client: [python3, client.py]
workloads: [register, counter]
ready: read # the trial starts when every node answers a read
logs:
  patterns: [Traceback] # a matching log line is a violation
