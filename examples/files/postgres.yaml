# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# PostgreSQL with synchronous replication. At least one standby must apply each commit:
# rashomon run ./postgres.yaml --nodes 3 --workload list-append --nemesis kill --timeout 1s
name: postgres
failover: false # no standby is ever promoted
claims: {cap: CP, guarantees: [linearizable, strong snapshot isolation]}
options: {isolation: [serializable, repeatable-read]}
trial: {world: docker} # so that --world sim also runs the image
image: postgres:15

program: [sh, "{{.Data}}/start"]
files:
  start: |
    if [ "$(id -u)" = 0 ]; then # PostgreSQL refuses to run as root
      id postgres >/dev/null 2>&1 || echo postgres:x:999:999::/:/bin/sh >>/etc/passwd
      exec setpriv --reuid="$(id -u postgres)" --regid="$(id -g postgres)" --clear-groups sh "$0"
    fi
    umask 077
    cd "{{.Data}}" || exit 1
    if [ ! -e data ]; then
      rm -rf new
      {{if eq .Node "n1"}}
      initdb --pgdata=new --username=postgres --auth=trust --encoding=UTF8 --locale=C --no-sync || exit 1
      {{else}}
      until pg_basebackup --pgdata=new --write-recovery-conf --checkpoint=fast --no-sync \
        --dbname="user=postgres host={{host .Peers.n1}} port={{port .Peers.n1}}"; do
        rm -rf new
        sleep 0.5
      done
      {{end}}
      mv new data
    fi
    exec postgres -D data -c config_file="$PWD/postgresql.conf" -c hba_file="$PWD/pg_hba.conf"
  pg_hba.conf: |
    host all,replication all all trust
  postgresql.conf: |
    listen_addresses = '{{host .Listen}}'
    port = {{port .Listen}}
    unix_socket_directories = ''
    max_connections = 1000
    max_wal_senders = 64
    wal_keep_size = 256MB # so that a standby can catch up after any fault
    wal_receiver_timeout = 4s
    wal_sender_timeout = 4s
    synchronous_commit = remote_apply
    {{if and (eq .Node "n1") (gt (len .Peers) 1)}}synchronous_standby_names = 'ANY 1 (*)'{{end}}

# The register and transaction workloads create their own tables. The bank workload uses the one below.
database:
  url: postgres://postgres@{{.Address}}/postgres
  isolation: "{{.Options.isolation}}"
  prepare:
    - CREATE TABLE accounts (id int PRIMARY KEY, balance bigint)
    - INSERT INTO accounts SELECT id, 100 FROM generate_series(0, 4) id

client:
  # If a client's node is a standby, redirect the operation to the primary.
  follow: {sql: SELECT pg_is_in_recovery(), answer: 'ok {{if index .Reply 0}}n1{{end}}'}
  read-all: {sql: SELECT balance FROM accounts ORDER BY id}
  transfer:
    sql:
      - |
        UPDATE accounts SET balance = balance + CASE WHEN id = {{index .Values 0}} THEN -1 ELSE 1 END * {{.Value}}
        WHERE id IN ({{index .Values 0}}, {{index .Values 1}})
      - SELECT balance >= 0 FROM accounts WHERE id = {{index .Values 0}}
    answer: '{{if index .Reply 0}}ok{{else}}fail{{end}}' # "fail" rolls the transaction back

leader: {sql: SELECT pg_is_in_recovery(), answer: '{{if index .Reply 0}}no{{else}}ok{{end}}'}
logs:
  patterns: ['PANIC: ', invalid page in block, page verification failed]
  ignore: ['PANIC: .*(Input/output error|No space left on device)'] # a server gives up when its disk fails
