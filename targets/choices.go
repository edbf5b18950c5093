package targets

import "github.com/rashomon-io/rashomon/internal/feature/catalog"

func init() {
	for _, system := range All {
		catalog.Register(system, choices[system.Name], plantedBugs[system.Name])
	}
}

// choices describes each target's options. It covers at least System.Options.
var choices = map[string][]catalog.Option{
	"raft": {
		option("reads=linearizable", "the leader confirms its leadership with a quorum before each read (default)"),
		option("reads=lease", "the leader serves reads under a 200 ms lease, measured by the wall clock"),
		option("reads=local", "the leader serves reads without checking that it still leads"),
		option("reads=any", "every node serves reads from its local state"),
		option("heartbeats=queued", "hashicorp/raft's fast path for heartbeats is off, which avoids its issue 695"),
		option("revisions=no", "the clients of kv and watch report no revisions"),
	},
	"paxos": {
		option("leader=yes", "one node proposes for all clients and skips the prepare phase"),
		option("proposers=2", "only this many nodes propose (default: all)"),
		option("backoff=none", "proposers retry a failed round immediately"),
	},
	"redis": {
		option("reads=replica", "replicas serve reads"),
		option("wait=1", "clients WAIT for this many replicas after each write"),
		option("min-replicas-to-write=1", "the primary rejects writes unless this many replicas are keeping up"),
		option("appendfsync=always", "use an append-only file with this policy: no, everysec or always (default: no file)"),
		option("timeouts=default", "use Redis's own 30 s failure detection instead of 1 s"),
		option("lease=2s", "how long a lock lasts (default 2s)"),
		option("image=redis:8", anotherImage),
	},
	"raft-redis": {
		option("reads=linearizable", "the leader confirms its leadership with a quorum before each read (default)"),
		option("reads=local", "the leader serves reads without checking that it still leads"),
	},
	"etcd": {
		option("reads=serializable", "every member serves reads from its local state"),
		option("fencing=no", "locks have no fencing tokens"),
		option("unsafe-no-fsync=true", "members never sync their files"),
		option("timeouts=default", "use etcd's own heartbeat and election timeouts instead of half of them"),
		option("lease=1s", "how long a lock outlives its holder, in whole seconds (default 2s)"),
		option("image=quay.io/coreos/etcd:v3.6.0", anotherImage),
		option("version=3.5.2", "run this release of etcd 3.5, 3.6 or 3.7"),
		option("version=3.5.21,upgrade=3.6.5", upgradeVersion),
	},
	"zookeeper": {
		option("reads=plain", "clients do not call sync before a read"),
		option("forceSync=no", "servers acknowledge writes without syncing them to disk"),
		option("timeouts=default", "use ZooKeeper's usual 2 s tick instead of 200 ms"),
		option("session=1s", "the session timeout, which also ends a lock (default 2s)"),
		option("image=zookeeper:3.9", anotherImage),
	},
	"nats": {
		option("sync_interval=always", "sync each message before acknowledging it (default: every two minutes)"),
		option("reads=direct", "every replica serves reads from its local copy"),
		option("version=2.12.1", "run this release of NATS 2"),
		option("version=2.10.22,upgrade=2.12.1", upgradeVersion),
	},
	"rabbitmq": {
		option("queues=quorum", "use quorum queues instead of mirrored classic queues"),
		option("cluster_partition_handling=autoheal", "the partition policy: ignore (default), pause_minority or autoheal"),
		option("timeouts=default", "use RabbitMQ's own 60 s failure detection instead of 4 s"),
		option("image=rabbitmq:3.13", anotherImage),
	},
	"postgres": {
		option("isolation=repeatable-read", "run transactions at REPEATABLE READ (default: read-committed)"),
		option("isolation=serializable", "run transactions at SERIALIZABLE"),
		option("reads=standby", "standbys serve read-only transactions"),
		option("synchronous=yes", "a commit waits for a standby"),
		option("failover=patroni", "Patroni and etcd replace a failed primary"),
		option("image=postgres:17", anotherImage),
	},
	"mariadb": {
		option("isolation=read-uncommitted", "run transactions at READ UNCOMMITTED (default: repeatable-read)"),
		option("isolation=read-committed", "run transactions at READ COMMITTED"),
		option("isolation=serializable", "run transactions at SERIALIZABLE"),
		option("innodb_snapshot_isolation=on", "reject a write to a row that changed after the snapshot"),
		option("reads=replica", "replicas serve read-only transactions"),
		option("replication=galera", "form a Galera cluster, in which every node accepts writes"),
		option("image=mariadb:11.8", anotherImage),
	},
	"2pc": {
		option("standby=no", "a participant in doubt asks only the coordinator, not the other participants"),
	},
	"3pc": {
		option("termination=no", "a participant that times out decides alone, without the termination protocol"),
	},
}

const (
	anotherImage   = "run this container image instead of the default"
	upgradeVersion = "the two releases that the upgrade fault switches between"
)

func option(text, description string) catalog.Option {
	return catalog.Option{Text: text, Description: description}
}
