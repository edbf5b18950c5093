# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# A single MariaDB server, with a counter in a custom table:
# rashomon run ./mariadb.yaml --nodes 1 --workload counter --nemesis kill
name: mariadb
failover: false
trial: {world: docker} # so that --world sim also runs the image
image: mariadb:10.11

program: [sh, "{{.Data}}/start"]
files:
  start: |
    cd "{{.Data}}" || exit 1
    if [ ! -e data ]; then
      tables=/usr/share/mariadb/mariadb_system_tables.sql # MariaDB 11 and later
      [ -e "$tables" ] || tables=/usr/share/mysql/mysql_system_tables.sql
      [ -e "$tables" ] || { echo "$tables is missing" >&2; exit 1; }
      rm -rf new
      mkdir new
      { printf '%s;\n' "CREATE DATABASE test" "CREATE DATABASE mysql" "USE mysql"; cat "$tables"; } |
        mariadbd --no-defaults --user=root --datadir="$PWD/new" --bootstrap || exit 1
      mv new data
    fi
    exec mariadbd --no-defaults --user=root --skip-grant-tables --skip-name-resolve --max-connections=1000 \
      --datadir="$PWD/data" --socket="$PWD/socket" --bind-address={{host .Listen}} --port={{port .Listen}}

database:
  url: mysql://root@{{.Address}}/test
  isolation: serializable
  prepare:
    - CREATE TABLE counters (id int PRIMARY KEY, n bigint)
    - INSERT INTO counters VALUES (1, 0)

client:
  read: {sql: SELECT n FROM counters}
  increment: {sql: "UPDATE counters SET n = n + {{.Value}}"}
