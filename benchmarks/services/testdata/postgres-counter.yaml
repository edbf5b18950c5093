# A view counter in PostgreSQL. See bugs.tsv.
name: postgres-counter
options:
  bug: [none, retried-update]
  stage: [bug, partial, right]
roles:
  - name: store
    count: 1
    dependency: true
    init: {program: [/usr/lib/postgresql/15/bin/initdb, -D, "{{.Data}}/pg", -U, app, -A, trust, --no-sync]}
    files: {hba.conf: "host all all all trust\n"}
    program: [/usr/lib/postgresql/15/bin/postgres, -D, "{{.Data}}/pg", -h, "{{host .Listen}}", -p, "{{port .Listen}}",
      "--hba_file={{.Data}}/hba.conf", --unix_socket_directories=, --dynamic_shared_memory_type=mmap,
      # Otherwise the connections of replicas that have lost power use up max_connections.
      --tcp_keepalives_idle=5, --tcp_keepalives_interval=1, --tcp_keepalives_count=5]
    ready:
      run: [/usr/lib/postgresql/15/bin/psql, "postgres://app@{{.Address}}/postgres", -1, -v, ON_ERROR_STOP=1, -f, "{{.Dir}}/schema.sql"]
      answer: ok
  - name: api
    count: 3
    serves: true
    go: .
    args: [-listen, "{{.Listen}}", -bug, "{{.Options.bug}}", -stage, "{{.Options.stage}}",
      -store, 'postgres://app@{{.AddressOf "store"}}/postgres?sslmode=disable&connect_timeout=2&pool_max_conns=8']
client:
  read: {http: GET /views}
  increment: {http: "POST /views/{{.Value}}"}
