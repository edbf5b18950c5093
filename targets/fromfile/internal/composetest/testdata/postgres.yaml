name: postgres-equivalent
compose: postgres.compose.yaml
nodes: ["db:5432"]
database: {url: "postgres://app:secret@{{.Address}}/app"}
client:
  read: {sql: "SELECT v FROM item WHERE k = {{.Key}}"}
  write: {sql: "INSERT INTO item VALUES ({{.Key}}, {{.Value}}) ON CONFLICT (k) DO UPDATE SET v = excluded.v"}
