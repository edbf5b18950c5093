#!/bin/bash
# Takes the commands, variables and init scripts that the official PostgreSQL image documents.
set -eo pipefail
[[ $1 != -* ]] || set -- postgres "$@"
[[ $1 == postgres && ! $2 =~ ^(-V|--version|-\?|--help|--describe-config)$ ]] || exec "$@"

for file in POSTGRES_{USER,PASSWORD,DB,INITDB_ARGS}_FILE; do
  [[ -z ${!file} ]] || export "${file%_FILE}=$(<"${!file}")"
  unset "$file" # Perhaps only root may read it.
done
if ((UID == 0)); then
  install -d -m 700 -o postgres -g postgres "$PGDATA" ${POSTGRES_INITDB_WALDIR:+"$POSTGRES_INITDB_WALDIR"}
  HOME=~postgres exec setpriv --reuid=postgres --regid=postgres --clear-groups "$0" "$@"
fi
[[ ! -e $PGDATA || -O $PGDATA ]] || PGDATA+=/$UID # The server must own its directory.
[[ ! -e $PGDATA/PG_VERSION ]] || exec "$@"

id -un &>/dev/null || echo "user$UID:x:$UID:0::/:/bin/sh" >>/etc/passwd # initdb needs a name.
export POSTGRES_USER=${POSTGRES_USER:-postgres}
export POSTGRES_DB=${POSTGRES_DB:-$POSTGRES_USER}
private=$(mktemp -d -p /var/run/postgresql)
printf '%s\n' "${POSTGRES_PASSWORD:-none}" >"$private/password"
eval "options=($POSTGRES_INITDB_ARGS)"
# Without TZ, initdb compares the machine's time zone with every other one.
TZ=${TZ:-UTC} initdb --username="$POSTGRES_USER" --pwfile="$private/password" --encoding=UTF8 --locale=C --auth=trust \
  ${POSTGRES_INITDB_WALDIR:+--waldir="$POSTGRES_INITDB_WALDIR"} "${options[@]}"
echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"
echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"

# Init scripts know this function by its name.
docker_process_sql() { psql -X -v ON_ERROR_STOP=1 -U "$POSTGRES_USER" -d "$POSTGRES_DB" "$@"; }
export -f docker_process_sql

# Wait strategies count this first server's ready line. Its socket is private, so that no health check passes early.
(
  shift
  export PGHOST=$private PGPORT=5432 PGPASSWORD=${PGPASSWORD:-$POSTGRES_PASSWORD}
  pg_ctl start -o "${*@Q} -h '' -k $PGHOST -p $PGPORT" >&2
  [[ $POSTGRES_DB =~ ^(postgres|template1)$ ]] || createdb -U "$POSTGRES_USER" -- "$POSTGRES_DB"
  for file in /docker-entrypoint-initdb.d/*; do
    case $file in
    *.sql) docker_process_sql -f "$file" ;;
    *.sql.gz | *.sql.xz | *.sql.zst) zstd -dcf "$file" | docker_process_sql ;;
    *.sh) if [[ -x $file ]]; then "$file"; else source "$file"; fi ;;
    esac
  done
  pg_ctl stop
)
rm -r "$private"
echo 'PostgreSQL init process complete; ready for start up.' # Others wait for this line.
exec "$@"
