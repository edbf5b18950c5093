# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# Redis with Sentinel. A majority of sentinels can fail over the primary. Requires redis-server and redis-cli.
#
# Replication is asynchronous, so a failover can lose acknowledged writes. Two settings limit the loss.
# Redis has neither by default, and switching one off breaks the claim:
#   rashomon run redis.yaml                    # passes
#   rashomon run redis.yaml:persistence=no     # the primary restarts empty, and the replicas copy that
#   rashomon run redis.yaml:min-replicas=no    # an isolated primary keeps acknowledging writes
name: redis-sentinel
options:
  persistence: ["yes", "no"]
  min-replicas: ["yes", "no"]
trial: {nodes: 3}
claims:
  cap: AP
  guarantees: [linearizable when healthy, loses at most 5s]

# The server and the sentinel save state in their configuration files, so those must survive a restart.
program:
  - sh
  - -c
  - |
    [ -e server.conf ] || cp first-server.conf server.conf
    ln -sf "$(command -v redis-server)" redis-sentinel
    {
      until redis-cli -h "$1" -p "$2" ping; do sleep 0.1; done >/dev/null 2>&1
      [ -e sentinel.conf ] || cp first-sentinel.conf sentinel.conf
      exec ./redis-sentinel sentinel.conf
    } &
    {
      until redis-cli -h "$3" -p "$4" sentinel debug info-period 1000 ask-period 200 publish-period 500 tilt-period 2000; do
        sleep 0.1
      done
    } >/dev/null 2>&1 &
    exec redis-server server.conf
  - redis-node
  - "{{host .Public.n1.server}}"
  - "{{port .Public.n1.server}}"
  - "{{host .Ports.sentinel.Listen}}"
  - "{{port .Ports.sentinel.Listen}}"
image: redis:7
ports: [server, sentinel] # nodes advertise these addresses, so they must be the same for every peer
files:
  first-server.conf: |
    bind {{host .Ports.server.Listen}}
    port {{port .Ports.server.Listen}}
    protected-mode no
    replica-announce-ip {{host .Ports.server.Public}}
    replica-announce-port {{port .Ports.server.Public}}
    {{if ne .Node "n1"}}replicaof {{host .Public.n1.server}} {{port .Public.n1.server}}{{end}}
    repl-diskless-sync-delay 0
    repl-ping-replica-period 1
    repl-timeout 4
    appendonly {{.Options.persistence}}
    {{if eq (index .Options "min-replicas") "yes"}}
    min-replicas-to-write {{if gt (len .Peers) 3}}2{{else}}1{{end}}
    min-replicas-max-lag 1
    {{end}}
  first-sentinel.conf: |
    bind {{host .Ports.sentinel.Listen}}
    port {{port .Ports.sentinel.Listen}}
    protected-mode no
    sentinel announce-ip {{host .Ports.sentinel.Public}}
    sentinel announce-port {{port .Ports.sentinel.Public}}
    sentinel monitor main {{host .Public.n1.server}} {{port .Public.n1.server}} {{if gt (len .Peers) 3}}3{{else}}2{{end}}
    sentinel down-after-milliseconds main 1000
    sentinel failover-timeout main 2000
    {{range $node, $ports := .Public}}{{if ne $node "n1"}}sentinel known-replica main {{host $ports.server}} {{port $ports.server}}
    {{end}}{{end}}

client:
  # If a client's node is a replica, redirect the operation to that replica's primary.
  follow:
    redis: [ROLE]
    address: "{{.Ports.server}}"
    answer: |
      {{if eq (index .Reply 0) "master"}}ok
      {{else if eq (index .Reply 3) "connected"}}ok {{index .Reply 1}}:{{index .Reply 2}}
      {{else}}fail: the replica has no link to its primary{{end}}
  read: {redis: [GET, "{{.Key}}"], address: "{{.Ports.server}}"}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"], address: "{{.Ports.server}}"}
  cas:
    redis:
      - EVAL
      - |
        #!lua
        local saw = redis.call('GET', KEYS[1])
        if saw ~= ARGV[1] then return {saw} end
        redis.call('SET', KEYS[1], ARGV[2])
        return 'swapped'
      - 1
      - "{{.Key}}"
      - "{{.Expected}}"
      - "{{.Value}}"
    address: "{{.Ports.server}}"
    answer: '{{if eq (print .Reply) "swapped"}}ok{{else}}no {{.Reply}}{{end}}'
  add: {redis: [SADD, the-set, "{{.Value}}"], address: "{{.Ports.server}}"}
  read-all: {redis: [SMEMBERS, the-set], address: "{{.Ports.server}}"}
  increment: {redis: [INCRBY, "{{.Key}}", "{{.Value}}"], address: "{{.Ports.server}}"}
  enqueue: {redis: [RPUSH, "{{.Key}}", "{{.Value}}"], address: "{{.Ports.server}}"}
  dequeue: {redis: [LPOP, "{{.Key}}"], address: "{{.Ports.server}}"}

leader: {redis: [ROLE], address: "{{.Ports.server}}", answer: '{{if eq (index .Reply 0) "master"}}ok{{else}}no{{end}}'}
logs: {patterns: [REDIS BUG REPORT START]}
