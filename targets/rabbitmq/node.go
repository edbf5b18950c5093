package rabbitmq

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/images"
)

// start runs a server in a directory, $1. What Debian has in PATH changes the user. The cookie is in
// a file because RabbitMQ 4 finds its peers through a helper node, where a second -setcookie voids both.
//
// The first node to import the definitions starts the virtual host only on nodes that have finished
// booting. A node that has almost finished would refuse clients forever, so each node starts the
// virtual host itself after its first boot. Recovery after a restart is left to RabbitMQ.
const start = `
cd "$1" && PATH=/usr/lib/rabbitmq/bin:$PATH || exit 1
command -v rabbitmq-server >/dev/null || { echo "rabbitmq-server is missing: install Debian's package of that name, or use --world docker" >&2; exit 1; }
[ -e erl_epmd.beam ] || erlc erl_epmd.erl || exit 1
(umask 077 && printf trial >.erlang.cookie) || exit 1
[ -d mnesia ] && exec rabbitmq-server
exec rabbitmq-server -eval 'catch rabbit_vhost_sup_sup:start_vhost(<<"/">>)'
`

// epmd takes the place of Erlang's module of that name, and tells a server where the others are.
// The daemon that the other one asks is one for all of a machine, knows a port for each name but
// no address, and would outlive the trial.
const epmd = `-module(erl_epmd).
-export([start_link/0, register_node/2, register_node/3, names/1, listen_port_please/2, address_please/3, port_please/2, port_please/3]).

start_link() -> ignore.
register_node(_Name, _Port) -> {ok, -1}.
register_node(_Name, _Port, _Family) -> {ok, -1}.
names(_Host) -> {ok, []}.
listen_port_please(_Name, _Host) -> {ok, 0}.
address_please(_Name, Host, inet) -> {Address, Port} = at(Host), {ok, Address, Port, 6}.
port_please(Name, Host) -> port_please(Name, Host, infinity).
port_please(_Name, Host, _Timeout) -> {_, Port} = at(Host), {port, Port, 6}.

`

// definitions are what there is before any client: the user whom clients are, and policies.
const definitions = `{
	"vhosts": [{"name": "/"}],
	"users": [{"name": "guest", "password": "guest", "tags": ""}],
	"permissions": [{"user": "guest", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}],
	"policies": [%s]
}`

// mirroring is the policy that mirrors classic queues. RabbitMQ 4 has no mirroring, and rejects it.
const mirroring = `{"vhost": "/", "name": "mirrored", "pattern": "", "apply-to": "queues", "definition": {"ha-mode": "all", "ha-sync-mode": "automatic"}}`

// tickTime is after how many seconds of silence a node is down, a quarter more or less: a minute
// is RabbitMQ's own.
const tickTime = 4

// program is Target.Program.
func (o Options) program(place cluster.Place) cluster.Program {
	host, port, _ := net.SplitHostPort(place.Ports[distribution].Listen)
	flags := fmt.Sprintf("-pa %s -start_epmd false -kernel inet_dist_use_interface %s", place.Data, term(host))
	if !o.defaultTimes {
		flags += fmt.Sprintf(" -kernel net_ticktime %d", tickTime)
	}
	policies := mirroring
	if o.quorum {
		policies = ""
	}
	return cluster.Program{
		Path: "sh",
		Args: []string{"-c", start, "rabbitmq", place.Data},
		Env: []string{
			"HOME=" + place.Data,
			"ERL_ZFLAGS=" + flags,
			"RABBITMQ_NODENAME=" + name(place.Node),
			"RABBITMQ_DIST_PORT=" + port,
			"RABBITMQ_CONFIG_FILE=" + place.Data + "/rabbitmq.conf",
			"RABBITMQ_MNESIA_BASE=" + place.Data + "/mnesia",
			"RABBITMQ_LOG_BASE=" + place.Data + "/log",
			"RABBITMQ_ENABLED_PLUGINS_FILE=" + place.Data + "/plugins", // none
		},
		Files: map[string][]byte{
			"rabbitmq.conf":    []byte(o.configuration(place)),
			"definitions.json": fmt.Appendf(nil, definitions, policies),
			"erl_epmd.erl":     []byte(epmd + addresses(place)),
		},
		Container: images.Container(image, o.image),
	}
}

func name(node cluster.Node) string { return "rabbit@" + node }

func (o Options) configuration(place cluster.Place) string {
	lines := []string{
		"listeners.tcp.1 = " + place.Listen,
		"loopback_users = none",
		"load_definitions = " + place.Data + "/definitions.json",
		"cluster_formation.peer_discovery_backend = classic_config",
		"log.console = true",
		"log.file = false",
		"log.connection.level = error", // clients come and go
	}
	for i, node := range slices.Sorted(maps.Keys(place.Public)) {
		lines = append(lines, fmt.Sprintf("cluster_formation.classic_config.nodes.%d = %s", i+1, name(node)))
	}
	if o.partitions != "" {
		lines = append(lines, "cluster_partition_handling = "+o.partitions)
	}
	return strings.Join(lines, "\n") + "\n"
}

// addresses is the function of epmd that knows them.
func addresses(place cluster.Place) string {
	var clauses []string
	for _, node := range slices.Sorted(maps.Keys(place.Public)) {
		host, port, _ := net.SplitHostPort(place.Public[node][distribution])
		clauses = append(clauses, fmt.Sprintf("at(%q) -> {%s, %s}", node, term(host), port))
	}
	return strings.Join(clauses, ";\n") + ".\n"
}

// term is an IPv4 address in Erlang.
func term(address string) string { return "{" + strings.ReplaceAll(address, ".", ",") + "}" }
