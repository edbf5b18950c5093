# A store with one classic storage or network bug; see doc.go.
#
#   rashomon hunt store.yaml:bug=group-commit
#   rashomon hunt store.yaml:engine=files,bug=directory-not-synced
name: classic
go: ./server
ports: [relay]
args:
  - -id={{.Node}}
  - -listen={{.Listen}}
  - -relay={{.Ports.relay.Listen}}
  - -nodes={{join "," "%s=%s" (.At "relay")}}
  - -dir={{.Data}}
  - -engine={{.Options.engine}}
  - -backup={{.Options.backup}}
  - -bug={{.Options.bug}}
options:
  engine: [log, files, compacting]
  backup: ["false", "true"]
  bug:
    - none
    # With the engine log:
    - group-commit         # counts what was written during a sync as synced
    - fsync-error-ignored  # logs the error, and acknowledges
    - short-write          # ignores how much write has written
    - dsync-covers-file    # expects an O_DSYNC write to sync the earlier ones
    - torn-tail-kept       # appends after a damaged record
    - long-record-dropped  # takes a record that exceeds its read buffer for a damaged one
    - read-before-sync     # returns a value that is not durable yet
    # With the engine compacting:
    - old-log-kept-open    # appends to the replaced log
    - empty-snapshot       # compacts the log to nothing
    # With the engine files:
    - directory-not-synced
    - rename-without-sync
    - overwrite-in-place
    # With either:
    - eof-ends-message     # accepts a reply that a kill has cut off
    - late-message         # repeats a request that may still arrive on the old connection
    - reused-after-timeout # takes a late reply for that of the next request
    - reset-means-failed   # reports that a request had no effect if its connection broke
    # With backup:
    - no-read-timeout      # waits forever for a node that has lost power
failover: false
client:
  read: {http: "POST /get/{{.Key}}"}
  write: {http: "POST /put/{{.Key}}", body: "{{.Value}}"}
  read-all: {http: "POST /get/set"}
  add: {http: "POST /add/set", body: "{{.Value}}"}
