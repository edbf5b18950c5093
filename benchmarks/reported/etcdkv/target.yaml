name: etcdkv
go: .
ports: [raft]
args:
  - --id={{.Node}}
  - --dir={{.Data}}
  - --listen={{.Listen}}
  - --raft-listen={{.Ports.raft.Listen}}
  - --raft-peers={{join "," "%s=%s" (.At "raft")}}
  - --snapshot-threshold={{.Settings.snapshots}}
  - --bug={{.Options.bug}}
options:
  bug:
    - none
    - commit-before-snapshot
    - early-index
    - ghost-entries
    - late-restore
    - lone-voter-read
    - pooled-proposal
    - repeated-proposal
    - replayed-entries
    - reply-before-save
    - unloaded-snapshot
    - unreported-snapshot
settings:
  snapshots: ["10000", "256", "16"] # log entries between snapshots
claims: {cap: CP, guarantees: [linearizable], available: majority}
leader: {http: GET /status, answer: "{{if .Reply.leader}}ok {{.Reply.term}}{{else}}no{{end}}"}
maintenance:
  snapshot: {http: POST /snapshot}
  transfer: {http: "POST /transfer/{{.Member.Node}}"}
client:
  read: {http: "GET /kv/{{.Key}}", answer: &rejected "{{if eq .Status 503}}fail{{end}}"}
  write: {http: "PUT /kv/{{.Key}}", body: "{{.Value}}", answer: *rejected}
  delete: {http: "DELETE /kv/{{.Key}}", answer: *rejected}
  cas: {http: "PUT /kv/{{.Key}}?expected={{.Expected}}", body: "{{.Value}}", answer: *rejected}
  increment: {http: "POST /kv/{{.Key}}", body: "{{.Value}}", answer: *rejected}
