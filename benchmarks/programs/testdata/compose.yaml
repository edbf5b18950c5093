name: redis-compose
compose: compose.yml
nodes: [db]
options:
  sync: [always, "no"]
failover: false
prepare: {run: [sh, -c, "redis-cli ping && echo prepared on $HOSTNAME"]}
client:
  read: {redis: [GET, "{{.Key}}"]}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]}
