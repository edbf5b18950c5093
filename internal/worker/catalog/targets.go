package catalog

// About returns the one-line description of a built-in target.
func About(name string) string { return builtIn[name].Description }

const (
	anotherImage   = "run this container image instead of the default"
	upgradeVersion = "the two releases that the upgrade fault switches between"
)

// builtIn describes the built-in targets by name. It is plain text, so that package command can list
// them without linking them into every custom command. A test of that package compares it with the
// options and bugs that the targets declare.
var builtIn = map[string]Target{
	"raft": {
		Description: "key-value store built on hashicorp/raft, with its log and snapshots on disk",
		Options: []Option{
			{"reads=linearizable", "the leader confirms its leadership with a quorum before each read (default)"},
			{"reads=lease", "the leader serves reads under a 200 ms lease, measured by the wall clock"},
			{"reads=local", "the leader serves reads without checking that it still leads"},
			{"reads=any", "every node serves reads from its local state"},
			{"heartbeats=queued", "hashicorp/raft's fast path for heartbeats is off, which avoids its issue 695"},
			{"revisions=no", "the clients of kv and watch report no revisions"},
		},
		Bugs: []Option{
			{"bug=ack-before-commit", "the leader acknowledges writes before replicating them; exposed by losing the leader"},
			{"bug=no-fsync", "log entries are not synced; exposed by powerloss:all"},
			{"bug=stale-follower", "a follower without a leader serves reads; exposed by a partition"},
			{"bug=blind-cas", "compare-and-set does not compare; needs no fault"},
			{"bug=short-snapshot", "snapshots omit the last command; exposed by kill:all with the set workload"},
			{"bug=double-apply", "the leader retries a slow commit and applies both copies; exposed by latency"},
			{"bug=early-reads", "a transaction reads before it is in the log; exposed by write-skew, with no fault"},
			{"bug=keep-tail", "a follower keeps entries that conflict with the leader's; exposed by losing the leader"},
			{"bug=rewrite", "the leader occasionally overwrites its last log entry; needs no fault"},
			{"bug=boast", "candidates claim the longest possible log to win votes; exposed by losing the leader"},
			{"bug=bootstrap", "a joining node first bootstraps a separate cluster; exposed by the members fault"},
			{"bug=lossy-stop", "a graceful shutdown drops the end of the log; exposed by stop:all"},
			{"bug=lossy-transfer", "the leader acknowledges the writes that it refuses during a handover; exposed by transfer"},
			{"bug=limited-count", "a range is counted after its limit is applied; exposed by kv, with no fault"},
			{"bug=free-deletes", "a delete does not advance the revision; exposed by kv, with no fault"},
			{"bug=lost-revision", "a restore resets the revision to the compacted one; exposed by kv with kill:all"},
			{"bug=paged-range", "a range is read in two pages; exposed by kv with latency, also with revisions=no"},
			{"bug=restore-skips-events", "watches skip the changes in a restored snapshot; exposed by watch with a partition"},
			{"bug=restore-drops-watches", "a restore silences the node's watches; exposed by watch with a partition"},
			{"bug=overlapping-batches", "a full batch's last revision also starts the next; exposed by watch, with no fault"},
			{"bug=batch-by-key", "a batch of events is sorted by key; exposed by watch, with no fault"},
			{"bug=newest-first", "a batch of events is in reverse order; exposed by watch, with no fault"},
			{"bug=split-batches", "a full batch is cut within a transaction; exposed by watch, with no fault"},
			{"bug=broadcast-deletes", "deletes go to all watches; exposed by watch, with no fault"},
			{"bug=future-is-now", "a watch of a future revision starts at once; exposed by watch, with no fault"},
			{"bug=eager-progress", "a watch that is catching up reports the store's revision; exposed by watch, with no fault"},
			{"bug=wall-clock-expiry", "TTLs are measured by the wall clock; exposed by lease, and only with clock"},
			{"bug=restore-drops-timers", "the leases of a restored snapshot have no timers; exposed by lease with kill:all"},
			{"bug=lazy-expiry", "reads hide expired keys, which are never deleted; exposed by lease"},
		},
	},
	"async": {
		Description: "primary with asynchronous replicas and automatic failover, like Redis with Sentinel",
	},
	"lww": {
		Description: "leaderless last-writer-wins store with anti-entropy",
	},
	"paxos": {
		Description: "key-value store that runs Paxos for each operation (CASPaxos)",
		Options: []Option{
			{"leader=yes", "one node proposes for all clients and skips the prepare phase"},
			{"proposers=2", "only this many nodes propose (default: all)"},
			{"backoff=none", "proposers retry a failed round immediately"},
		},
		Bugs: []Option{
			{"bug=forget-promise", "a restarted acceptor forgets its promises; exposed by a short kill between the phases"},
			{"bug=own-value", "a proposer ignores the values that acceptors report; needs no fault"},
		},
	},
	"redis": {
		Description: "Redis 7 with a Sentinel on each node",
		Options: []Option{
			{"reads=replica", "replicas serve reads"},
			{"wait=1", "clients WAIT for this many replicas after each write"},
			{"min-replicas-to-write=1", "the primary rejects writes unless this many replicas are keeping up"},
			{"appendfsync=always", "use an append-only file with this policy: no, everysec or always (default: no file)"},
			{"timeouts=default", "use Redis's own 30 s failure detection instead of 1 s"},
			{"lease=2s", "how long a lock lasts (default 2s)"},
			{"image=redis:8", anotherImage},
		},
	},
	"raft-redis": {
		Description: "Redis-compatible server built on hashicorp/raft and an LSM tree",
		Options: []Option{
			{"reads=linearizable", "the leader confirms its leadership with a quorum before each read (default)"},
			{"reads=local", "the leader serves reads without checking that it still leads"},
		},
	},
	"etcd": {
		Description: "etcd, tested through its official Go client",
		Options: []Option{
			{"reads=serializable", "every member serves reads from its local state"},
			{"fencing=no", "locks have no fencing tokens"},
			{"unsafe-no-fsync=true", "members never sync their files"},
			{"timeouts=default", "use etcd's own heartbeat and election timeouts instead of half of them"},
			{"lease=1s", "how long a lock outlives its holder, in whole seconds (default 2s)"},
			{"peers=names", "give members host names instead of IP addresses, which the newip fault needs"},
			{"image=quay.io/coreos/etcd:v3.6.0", anotherImage},
			{"version=3.5.2", "run this release of etcd 3.5, 3.6 or 3.7"},
			{"version=3.5.21,upgrade=3.6.5", upgradeVersion},
		},
	},
	"zookeeper": {
		Description: "Apache ZooKeeper",
		Options: []Option{
			{"reads=plain", "clients do not call sync before a read"},
			{"forceSync=no", "servers acknowledge writes without syncing them to disk"},
			{"timeouts=default", "use ZooKeeper's usual 2 s tick instead of 200 ms"},
			{"session=1s", "the session timeout, which also ends a lock (default 2s)"},
			{"image=zookeeper:3.9", anotherImage},
		},
	},
	"nats": {
		Description: "NATS JetStream with replicated streams and key-value buckets",
		Options: []Option{
			{"sync_interval=always", "sync each message before acknowledging it (default: every two minutes)"},
			{"reads=direct", "every replica serves reads from its local copy"},
			{"version=2.12.1", "run this release of NATS 2"},
			{"version=2.10.22,upgrade=2.12.1", upgradeVersion},
		},
	},
	"rabbitmq": {
		Description: "RabbitMQ with mirrored queues or quorum queues",
		Options: []Option{
			{"queues=quorum", "use quorum queues instead of mirrored classic queues"},
			{"cluster_partition_handling=autoheal", "the partition policy: ignore (default), pause_minority or autoheal"},
			{"timeouts=default", "use RabbitMQ's own 60 s failure detection instead of 4 s"},
			{"image=rabbitmq:3.13", anotherImage},
		},
	},
	"postgres": {
		Description: "PostgreSQL 15 with a primary and standbys",
		Options: []Option{
			{"isolation=repeatable-read", "run transactions at REPEATABLE READ (default: read-committed)"},
			{"isolation=serializable", "run transactions at SERIALIZABLE"},
			{"reads=standby", "standbys serve read-only transactions"},
			{"synchronous=yes", "a commit waits for a standby"},
			{"failover=patroni", "Patroni and etcd replace a failed primary"},
			{"image=postgres:17", anotherImage},
		},
	},
	"mariadb": {
		Description: "MariaDB 10.11 with a primary and replicas, or with Galera",
		Options: []Option{
			{"isolation=read-uncommitted", "run transactions at READ UNCOMMITTED (default: repeatable-read)"},
			{"isolation=read-committed", "run transactions at READ COMMITTED"},
			{"isolation=serializable", "run transactions at SERIALIZABLE"},
			{"innodb_snapshot_isolation=on", "reject a write to a row that changed after the snapshot"},
			{"reads=replica", "replicas serve read-only transactions"},
			{"replication=galera", "form a Galera cluster, in which every node accepts writes"},
			{"image=mariadb:11.8", anotherImage},
		},
	},
	"2pc": {
		Description: "sharded store with two-phase commit",
		Options: []Option{
			{"standby=no", "a participant in doubt asks only the coordinator, not the other participants"},
		},
		Bugs: []Option{
			{"bug=no-vote-sync", "votes are not synced; exposed by powerloss together with latency"},
			{"bug=presume-commit", "the coordinator reports unknown transactions as committed; exposed by a partition or kill"},
			{"bug=short-read-locks", "read locks are released too early; exposed by txn-bank, with no fault"},
		},
	},
	"3pc": {
		Description: "sharded store with three-phase commit and Skeen's termination protocol",
		Options: []Option{
			{"termination=no", "a participant that times out decides alone, without the termination protocol"},
		},
	},
}
