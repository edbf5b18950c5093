# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# A PostgreSQL primary with asynchronous standbys that serve reads:
# rashomon run ./postgres-replicas.yaml
#
# The standbys refuse updates, so Rashomon sends those to the primary, and reads to every node.
name: postgres-replicas
failover: false # no standby is ever promoted
claims: {guarantees: [linearizable writes, converges], forbid: [lost commit]}
trial: {world: docker, nodes: 3}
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
    wal_keep_size = 256MB # so that a standby can catch up after any fault

database: {url: "postgres://postgres@{{.Address}}/postgres"}
leader: {sql: SELECT pg_is_in_recovery(), answer: '{{if index .Reply 0}}no{{else}}ok{{end}}'}
logs:
  patterns: ['PANIC: ', invalid page in block, page verification failed]
  ignore: ['PANIC: .*(Input/output error|No space left on device)'] # a server gives up when its disk fails
