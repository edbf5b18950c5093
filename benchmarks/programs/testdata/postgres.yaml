# PostgreSQL with one row, and with its log behind a symbolic link. Every run fails, so that its data is saved.
name: postgres
image: postgres:15
program: [sh, "{{.Data}}/start"]
files:
  start: |
    if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses to run as root
      exec setpriv --reuid=postgres --regid=postgres --clear-groups sh "$0"
    fi
    PATH=/usr/lib/postgresql/15/bin:$PATH
    initdb --pgdata={{.Data}}/pg --waldir={{.Data}}/wal --username=postgres --auth=trust --locale=C --no-sync || exit 1
    echo host all all all trust >>{{.Data}}/pg/pg_hba.conf
    exec postgres -D {{.Data}}/pg -h {{host .Listen}} -p {{port .Listen}} -k ''
database:
  url: postgres://postgres@{{.Address}}/postgres
  prepare: ["CREATE TABLE saved AS SELECT 'before the failure' AS note"]
logs: {patterns: [ready to accept connections]}
