package images

import (
	"encoding/json"
	"strings"
)

// postgresScript starts a server from the variables POSTGRES_USER, POSTGRES_PASSWORD and POSTGRES_DB, as users of the
// official image expect. It runs any other command as it is.
var postgresScript = []string{
	`[ "$1" = postgres ] || exec "$@"`,
	`id postgres >/dev/null 2>&1 || echo postgres:x:999:999::/:/bin/sh >>/etc/passwd`,
	`as="setpriv --reuid=$(id -u postgres) --regid=$(id -g postgres) --clear-groups"`,
	`install -d -m 700 -o "$(id -u postgres)" "$PGDATA" /var/run/postgresql`,
	`if [ ! -e "$PGDATA/PG_VERSION" ]; then echo "${POSTGRES_PASSWORD:-none}" >/tmp/password`,
	`$as initdb --username="${POSTGRES_USER:=postgres}" --pwfile=/tmp/password --encoding=UTF8 --locale=C --auth=trust`,
	`[ "${POSTGRES_DB:=$POSTGRES_USER}" = postgres ] || echo "CREATE DATABASE \"$POSTGRES_DB\"" | $as postgres --single postgres`,
	`echo "host all all all ${POSTGRES_HOST_AUTH_METHOD:-scram-sha-256}" >>"$PGDATA/pg_hba.conf"`,
	`echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"; fi`,
	// An imported image cannot have a STOPSIGNAL, and after SIGTERM the server would wait for its clients to leave.
	`trap 'kill -INT $!' TERM`,
	`$as "$@" & wait $! || wait $!`,
}

func postgresEntrypoint() string {
	words, _ := json.Marshal([]string{"sh", "-ec", strings.Join(postgresScript, "; "), "entrypoint"}) // of strings
	return "ENTRYPOINT " + string(words)
}
