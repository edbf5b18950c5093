# A leaderless last-writer-wins store. The option `bug` enables one of the mistakes in README.md.
name: apstore
go: .
args: [-id, "{{.Node}}", -listen, "{{.Listen}}", -peers, '{{join "," "%s=%s" .Peers}}', -dir, "{{.Data}}",
  -bug, "{{.Options.bug}}", "-read-repair={{.Options.repair}}"]
options:
  repair: ["true", "false"]
  bug:
    - none
    - ack-before-sync
    - compact-no-sync
    - digest-no-version
    - repair-no-tombstone
    - tombstone-purged
    - delete-if-present
    - hint-restamped
    - replay-restamped
    - no-tie-break
    - peer-evicted
    - counter-reset
    - set-as-value
claims:
  cap: AP
  guarantees: [last writer wins, converges]
  available: every-node
client: # The counter has an empty key, so keys get a prefix.
  read: {http: "GET /keys/test-{{.Key}}"}
  write: {http: "PUT /keys/test-{{.Key}}", body: "{{.Value}}"}
  delete: {http: "DELETE /keys/test-{{.Key}}"}
  increment: {http: "POST /keys/test-{{.Key}}/increment"}
  add: {http: "PUT /sets/set/{{.Value}}"}
  read-all: {http: "GET /sets/set"}
