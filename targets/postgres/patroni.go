package postgres

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// patroniImage has Patroni, etcd and PostgreSQL.
const patroniImage = "ghcr.io/zalando/spilo-15:3.0-p1"

// The ports of a node besides PostgreSQL's: Patroni's own, and those at which etcd serves and its
// members meet.
const (
	patroniPort = "patroni"
	etcdPort    = "etcd"
	memberPort  = "member"
)

// withPatroni runs a member of etcd with what follows, and Patroni, which runs the server. The
// image's etcd is older than 3.5, and refuses to start on arm64 without ETCD_UNSUPPORTED_ARCH.
const withPatroni = asPostgres + `
export PYTHONPYCACHEPREFIX="$PWD/python"
shift
(
	case $(uname -m) in aarch64 | arm64) export ETCD_UNSUPPORTED_ARCH=arm64 ;; esac
	exec etcd "$@"
) &
exec patroni patroni.yml
`

// supervised is Target.Program with failover=patroni.
func (o Options) supervised(place cluster.Place) cluster.Program {
	program := o.node(place, patroniImage, withPatroni)
	program.Files["patroni.yml"], _ = json.MarshalIndent(o.patroni(place), "", "  ") // which is YAML, too
	url := func(address string) string { return "http://" + address }
	members := xslices.Map(slices.Sorted(maps.Keys(place.Public)), func(node cluster.Node) string { return node + "=" + url(place.Public[node][memberPort]) })
	program.Args = append(program.Args,
		"--name", place.Node,
		"--data-dir", "etcd",
		"--listen-client-urls", url(place.Ports[etcdPort].Listen),
		"--advertise-client-urls", url(place.Ports[etcdPort].Public),
		"--listen-peer-urls", url(place.Ports[memberPort].Listen),
		"--initial-advertise-peer-urls", url(place.Ports[memberPort].Public),
		"--initial-cluster", strings.Join(members, ","),
	)
	return program
}

type object = map[string]any

// patroni is Patroni's configuration.
func (o Options) patroni(place cluster.Place) object {
	etcd := xslices.Map(slices.Sorted(maps.Keys(place.Public)), func(node cluster.Node) string { return place.Public[node][etcdPort] })
	user := object{"username": "postgres"}
	return object{
		"scope":   "trial",
		"name":    place.Node,
		"restapi": object{"listen": place.Ports[patroniPort].Listen, "connect_address": place.Ports[patroniPort].Public},
		"etcd3":   object{"hosts": etcd},
		"bootstrap": object{
			"dcs": object{
				// In seconds. From 3.2 on, Patroni has 20, 2 and 3 at least. Always loop_wait + 2 * retry_timeout <= ttl.
				"ttl":              7,
				"loop_wait":        1,
				"retry_timeout":    3,
				"synchronous_mode": o.synchronous,
				"postgresql":       object{"use_pg_rewind": true, "parameters": o.settings()},
			},
			"initdb": []any{"no-sync", object{"encoding": "UTF8"}, object{"locale": "C"}, object{"auth": "trust"}},
		},
		"postgresql": object{
			"listen":          place.Listen,
			"connect_address": place.Peers[place.Node],
			"data_dir":        "data",
			"pgpass":          "pgpass",
			"pg_hba":          []string{access},
			"authentication":  object{"superuser": user, "replication": user},
			"basebackup":      []any{"no-sync", object{"checkpoint": "fast"}},
			// A former primary that cannot go back to where its successor began copies the successor.
			"remove_data_directory_on_rewind_failure":     true,
			"remove_data_directory_on_diverged_timelines": true,
		},
	}
}
