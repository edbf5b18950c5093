# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# Redis Cluster with three shards of two nodes. Requires redis-server and redis-cli.
name: redis-cluster
claims: # replication is asynchronous, so a failover can lose acknowledged writes
  cap: AP
  guarantees: [linearizable when healthy] # a bound on loss would have to exceed the node timeout of 15 s
trial: {nodes: 6}
image: redis:7
port: 6379
program: [redis-server, --cluster-enabled, "yes", --appendonly, "yes", --protected-mode, "no"]
prepare:
  run: [sh, -c, 'redis-cli --cluster create {{join " " "%[2]s" .Peers}} --cluster-replicas 1 --cluster-yes']
ready: # a replica can take over only after its first synchronization
  redis: [INFO, replication]
  answer: '{{if find "slave0:.*state=online|master_link_status:up" .Reply}}ok{{else}}no{{end}}'
client:
  read: {redis: [GET, "{{.Key}}"]}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]}
  add: {redis: [SADD, the-set, "{{.Value}}"]}
  read-all: {redis: [SMEMBERS, the-set]}
leader: # a primary's slots name its shard, and its configuration epoch is its term
  redis: [CLUSTER, NODES]
  answer: '{{with find "myself,master (.* connected \\d.*)" .Reply | fields}}ok {{index . 5}}={{index . 3}}{{else}}no{{end}}'
logs: {elected: 'configEpoch set to (\d+) after successful failover', patterns: [REDIS BUG REPORT START]}
