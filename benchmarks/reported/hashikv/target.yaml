name: hashikv
go: .
ports: [raft, forward]
args:
  - --id={{.Node}}
  - --dir={{.Data}}
  - --listen={{.Listen}}
  - --raft-listen={{.Ports.raft.Listen}}
  - --raft-peers={{join "," "%s=%s" (.At "raft")}}
  - --forward-listen={{.Ports.forward.Listen}}
  - --forward-peers={{join "," "%s=%s" (.At "forward")}}
  - --snapshot-threshold={{.Settings.snapshots}}
  - --bug={{.Options.bug}}
options:
  bug:
    - none
    - cancelled-snapshot
    - fast-restart
    - ignored-snapshot
    - memory-log
    - merged-restore
    - read-before-barrier
    - unchecked-apply
settings:
  snapshots: ["8192", "256", "16"] # log entries between snapshots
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
