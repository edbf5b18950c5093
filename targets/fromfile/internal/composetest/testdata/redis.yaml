name: redis-equivalent
compose: redis.compose.yaml
nodes: ["db:6379"]
client:
  read: {redis: [GET, "{{.Key}}"]}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]}
