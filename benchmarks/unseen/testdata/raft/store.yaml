# A Raft key-value store. The option `bug` enables one of the mistakes in BUGS.md.
name: raftstore
go: .
args: [-id, "{{.Node}}", -listen, "{{.Listen}}", -peers, '{{join "," "%s=%s" .Peers}}', -dir, "{{.Data}}", -bug, "{{.Options.bug}}"]
options:
  bug:
    - none
    - read-no-quorum
    - retry-new-id
    - ack-before-sync
    - vote-index-only
    - commit-past-match
    - lease-wall-clock
    - wal-no-dir-sync
    - install-not-saved
    - snapshot-index-race
    - vote-not-saved
    - stale-vote-reply
    - commit-old-term
client:
  read: {http: "GET /kv/{{.Key}}"}
  write: {http: "PUT /kv/{{.Key}}", body: "{{.Value}}"}
  cas: {http: "PUT /kv/{{.Key}}?expect={{.Expected}}", body: "{{.Value}}"}
ready: read
leader: {http: GET /status, answer: '{{if .Reply.leading}}ok {{.Reply.term}}{{else}}no{{end}}'}
