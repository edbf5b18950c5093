# A counter in PostgreSQL behind three servers that never retry. See docs/results/published-bugs.md.
name: counter
options: {pgx: ["5.12.0", "5.13.0"]}
port: 5432
roles:
  - name: db
    count: 1
    dependency: true
    init: {program: [/usr/lib/postgresql/15/bin/initdb, -D, "{{.Data}}/pg", -U, postgres, -E, UTF8, --no-sync]}
    files: {hba.conf: "host all all all trust\n"}
    program: [/usr/lib/postgresql/15/bin/postgres, -D, "{{.Data}}/pg", -h, "{{host .Listen}}", -p, "{{port .Listen}}",
      "--hba_file={{.Data}}/hba.conf", --unix_socket_directories=, --dynamic_shared_memory_type=mmap]
  - name: api
    count: 3
    go: .
    build-flags: ['{{if eq .Options.pgx "5.13.0"}}-modfile=fixed.mod{{end}}']
    args: [-listen, "{{.Listen}}", -db, '{{.AddressOf "db"}}', -id, "{{.Node}}"]
client:
  read: {http: GET /counter}
  increment: {http: "POST /incr/{{.Value}}"}
