package postgres

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/images"
)

// asPostgres begins a script that runs a server in a directory, $1, as a user of that name. The image
// has one, its equivalent has not.
const asPostgres = `
if [ "$(id -u)" = 0 ]; then
	grep -q ^postgres: /etc/passwd 2>/dev/null || echo postgres:x:999:999::/:/bin/sh >>/etc/passwd
	exec setpriv --reuid="$(id -u postgres)" --regid="$(id -g postgres)" --clear-groups sh "$0" "$@"
fi
exec >&2
umask 077
cd "$1" || exit 1
`

// alone runs one server. A standby begins with a copy of the primary's data, which it gets by the
// connection $2. Without TZ, initdb compares the machine's time zone with every other one.
const alone = asPostgres + `
if [ ! -e data ]; then
	rm -rf new
	if [ $# -eq 1 ]; then
		TZ=UTC initdb --pgdata=new --username=postgres --auth=trust --encoding=UTF8 --locale=C --no-sync >/dev/null || exit 1
	else
		until pg_basebackup --pgdata=new --dbname="$2" --write-recovery-conf --checkpoint=fast --no-sync 2>/dev/null; do
			rm -rf new
			sleep 0.1
		done
	fi
	mv new data
fi
exec postgres -D data -c config_file="$1/postgresql.conf" -c hba_file="$1/pg_hba.conf"
`

// access has everybody do everything.
const access = "host all,replication all all trust"

// program is Target.Program.
func (o Options) program(place cluster.Place) cluster.Program {
	if o.Patroni {
		return o.supervised(place)
	}
	host, port, _ := net.SplitHostPort(place.Listen)
	settings := o.settings()
	settings["listen_addresses"], settings["port"] = host, port
	if o.synchronous && place.Node == first && len(place.Peers) > 1 {
		settings["synchronous_standby_names"] = "ANY 1 (*)"
	}
	var configuration strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&configuration, "%s = '%s'\n", name, settings[name])
	}
	program := o.node(place, image, alone)
	program.Files["postgresql.conf"] = []byte(configuration.String())
	program.Files["pg_hba.conf"] = []byte(access + "\n")
	if place.Node != first {
		host, port, _ := net.SplitHostPort(place.Peers[first])
		program.Args = append(program.Args, fmt.Sprintf("user=postgres host=%s port=%s application_name=%s", host, port, place.Node))
	}
	return program
}

// node runs a script in the usual image, or in the one that was chosen.
func (o Options) node(place cluster.Place, usual, script string) cluster.Program {
	program := cluster.Program{
		Path:      "sh",
		Args:      []string{place.Data + "/start", place.Data},
		Files:     map[string][]byte{"start": []byte(script)},
		Container: images.Container(usual, o.image),
	}
	program.Container.Only = true
	return program
}

// first is the node that is the primary for good, unless there is Patroni.
const first = "n1"

// settings are those of every server.
func (o Options) settings() map[string]string {
	settings := map[string]string{
		"unix_socket_directories": "",
		"max_connections":         "1000",
		"shared_buffers":          "64MB",
		"jit":                     "off",
		"log_timezone":            "UTC",
		"timezone":                "UTC",
		// Of standbys, for trials of seconds.
		"max_wal_senders":             "64",
		"wal_receiver_timeout":        "4s",
		"wal_sender_timeout":          "4s",
		"wal_retrieve_retry_interval": "200ms",
		"wal_keep_size":               "256MB", // or the base backup of one standby may remove what another still needs
	}
	if o.synchronous {
		settings["synchronous_commit"] = "remote_apply"
	}
	return settings
}
