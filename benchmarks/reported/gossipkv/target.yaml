name: gossipkv
go: .
ports: [gossip]
args:
  - --id={{.Node}}
  - --dir={{.Data}}
  - --listen={{.Listen}}
  - --gossip-listen={{.Ports.gossip.Listen}}
  - --gossip-peers={{join "," "%s=%s" (.At "gossip")}}
  - --bug={{.Options.bug}}
options:
  bug:
    - none
    - aged-tombstone
    - dropped-tombstone
    - equal-timestamps
    - future-timestamp
    - merge-race
    - wall-clock-tombstones
claims:
  cap: AP
  guarantees: [converges, last writer wins, read your writes, monotonic reads]
  available: every-node
failover: false
tombstone-lifetime: 30m
trial: {settle-timeout: 3m} # a node exchanges its state with one random peer every 30 s
client:
  read: {http: "GET /kv/{{.Key}}"}
  write: {http: "PUT /kv/{{.Key}}", body: "{{.Value}}"}
  delete: {http: "DELETE /kv/{{.Key}}"}
