package mariadb

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/targets/images"
)

// start runs a server in a directory, $1, with what follows. Galera's servers have a file state. Each
// first runs alone, so that its tables know that state, too; then one begins the cluster. They note
// their position in what all have written.
const start = `
exec >&2
cd "$1" || exit 1
shift
set -- --no-defaults --user=root --datadir="$PWD/data" "$@"
if [ ! -e data ]; then
	for tables in /usr/share/mariadb/m*_system_tables.sql /usr/share/mysql/m*_system_tables.sql; do
		[ ! -e "$tables" ] || break
	done
	[ -e "$tables" ] || { echo "the image has no *_system_tables.sql in /usr/share/mariadb or /usr/share/mysql"; exit 1; }
	rm -rf new
	mkdir new
	{
		echo "CREATE DATABASE test;"
		echo "CREATE DATABASE mysql;"
		echo "USE mysql;"
		cat "$tables"
	} | mariadbd --no-defaults --user=root --datadir="$PWD/new" --bootstrap || exit 1
	if [ -e state ]; then
		cp state new/grastate.dat
		mariadbd "$@" --datadir="$PWD/new" --skip-networking --wsrep-new-cluster --wsrep-cluster-address=gcomm:// \
			--wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:4567 --init-file="$PWD/shutdown.sql" || exit 1
		echo "` + beginning + `:1" >position
	fi
	mv new data
	[ ! -e first ] || set -- "$@" --wsrep-new-cluster
elif [ -e state ]; then
	mariadbd "$@" --wsrep-recover 2>&1 | while read -r line; do
		case $line in *"Recovered position: "*) echo "${line##*: }" >position ;; esac
	done
	set -- "$@" --wsrep-start-position="$(cat position)" --wsrep-provider-options="$(cat restart-options)"
fi
exec mariadbd "$@"
`

// primary is the node that is one.
const primary = "n1"

// program is Target.Program.
func (o Options) program(place cluster.Place) cluster.Program {
	host, port, _ := net.SplitHostPort(place.Listen)
	program := cluster.Program{
		Path: "sh",
		Args: []string{
			"-c", start, "mariadb", place.Data,
			"--skip-grant-tables",
			"--skip-name-resolve",
			"--bind-address=" + host,
			"--port=" + port,
			"--socket=" + place.Data + "/socket",
			"--max-connections=1000",
			"--innodb-buffer-pool-size=64M",
			// Who gave up waiting for a lock keeps his own until the server gives up, too.
			"--innodb-lock-wait-timeout=1",
			"--server-id=" + place.Node[1:],
			"--log-bin=log",
			// Recovery rolls back a committed transaction that the binary log lacks.
			"--sync-binlog=1",
			"--binlog-format=ROW",
		},
		Files:     map[string][]byte{},
		Container: images.Container(image, o.image),
	}
	program.Container.Only = true
	if o.snapshot {
		program.Args = append(program.Args, "--innodb-snapshot-isolation=ON")
	} else { // on by default since 11.6, and unknown to old versions
		program.Args = append(program.Args, "--loose-innodb-snapshot-isolation=OFF")
	}
	switch {
	case o.galera:
		join(place, &program)
	case place.Node != primary:
		follow(place, &program)
	}
	return program
}

// follow makes the node a replica of the primary. Without MASTER_SSL=0, a replica of 11.8 rejects
// the primary's self-signed certificate.
func follow(place cluster.Place, program *cluster.Program) {
	host, port, _ := net.SplitHostPort(place.Peers[primary])
	program.Files["follow.sql"] = fmt.Appendf(nil, "CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%s, MASTER_USER='root', MASTER_SSL=0, MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos;\nSTART SLAVE;\n", host, port)
	program.Args = append(program.Args, "--skip-slave-start", "--init-file="+place.Data+"/follow.sql", "--relay-log=relay", "--slave-net-timeout=4")
}

// The ports at which Galera's servers meet, and at which one gets what it has missed.
const (
	groupPort  = "group"
	missedPort = "missed"
)

// Galera's servers begin with the same state, in which nothing was written yet.
const (
	beginning = "7a5b0f3e-0000-11ee-8000-000000000001"
	state     = "# GALERA saved state\nversion: 2.1\nuuid: " + beginning + "\nseqno: 0\nsafe_to_bootstrap: 1\n"
)

// transfer is what Galera runs to bring a state from one server to another. Here a server that joins
// has one, and Galera itself sends what is missing, if that is less than 128 MB.
const transfer = `#!/bin/sh
case " $* " in
*" joiner "*) echo "ready here"; echo "$(cat "${0%/*}/position") 0" ;;
*" --bypass "*)
	while [ "$1" != --gtid ]; do shift; done
	echo "done $2" ;;
*) exit 1 ;;
esac
`

// shortTimeouts make the servers evict a silent one after 1.5 s instead of 5 s, so that short faults change
// the membership. They apply only once the cluster has formed: a server that is evicted while it joins may
// leave for good, and a busy machine can stall a starting server for that long. The order keeps each value
// within the range that the others allow.
const shortTimeouts = "evs.keepalive_period=PT0.3S;evs.join_retrans_period=PT0.3S;" +
	"evs.suspect_timeout=PT1.5S;evs.install_timeout=PT3S;evs.inactive_timeout=PT4S"

// shortenTimeouts applies shortTimeouts to the running servers. Those that restart read them from a file.
func shortenTimeouts(ctx context.Context, c cluster.Cluster) error {
	for _, node := range c.Nodes() {
		db, err := connect(c, c.Address(node))
		if err != nil {
			return err
		}
		_, err = db.ExecContext(ctx, "SET GLOBAL wsrep_provider_options = '"+shortTimeouts+"'")
		if err = errors.Join(err, db.Close()); err != nil {
			return fmt.Errorf("set the timeouts of %s: %w", node, err)
		}
	}
	return nil
}

// join makes the node one of Galera's.
func join(place cluster.Place, program *cluster.Program) {
	program.Files["state"] = []byte(state)
	program.Files["shutdown.sql"] = []byte("SHUTDOWN;\n")
	program.Files["wsrep_sst_missed"] = []byte(transfer)
	program.Env = []string{"PATH=" + place.Data + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	if place.Node == primary {
		program.Files["first"] = nil
	}
	group := xslices.Map(slices.Sorted(maps.Keys(place.Public)), func(node cluster.Node) string { return place.Public[node][groupPort] })
	host, _, _ := net.SplitHostPort(place.Ports[groupPort].Public)
	addresses := "gmcast.listen_addr=tcp://" + place.Ports[groupPort].Listen + ";ist.recv_addr=" + place.Ports[missedPort].Public
	program.Files["restart-options"] = []byte(addresses + ";" + shortTimeouts)
	program.Args = append(program.Args,
		"--wsrep-on=ON",
		"--wsrep-provider=/usr/lib/galera/libgalera_smm.so",
		"--wsrep-provider-options="+addresses,
		"--wsrep-cluster-name=trial",
		"--wsrep-cluster-address=gcomm://"+strings.Join(group, ","),
		"--wsrep-node-name="+place.Node,
		"--wsrep-node-address="+host,
		"--wsrep-sst-method=missed",
		"--innodb-autoinc-lock-mode=2",
	)
}
