// Package mariadb is the target mariadb: MariaDB 10.11, a primary with asynchronous replicas, or a
// cluster of Galera.
//
// # A node
//
// Each node is one server (node.go). That of n1 is the primary, for good. With replication=galera all
// are alike. Everybody may do everything.
//
// # A client
//
// Clients write on the primary, whichever node they are of. With reads=replica, transactions that only
// read go to the client's own node, and with Galera all do.
//
// # What it claims
//
// InnoDB's repeatable read, the default, reads from a snapshot, but changes what is newest. MariaDB's
// documentation of innodb_snapshot_isolation
// (https://mariadb.com/docs/server/server-usage/storage-engines/innodb/innodb-system-variables) says that
// this option, off by default until 11.6, has such a change refused. Without it, a transaction that has
// read and then writes may overwrite what it has not seen: a lost update. And it sees what others
// wrote as soon as it has changed the same row. So it is not held to more than read committed.
//
// A server of Galera acknowledges a transaction when all have it and none has refused it, and the others
// apply it later. Until then they answer from the past.
package mariadb

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/targets/internal/options"
	"github.com/rashomon-io/rashomon/targets/internal/sqlclient"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

const image = "mariadb:10.11"

// Options are what a user can choose. The zero Options are MariaDB's defaults.
type Options struct {
	// isolation is the level of transactions; the default is repeatable read.
	isolation sql.IsolationLevel
	// snapshot is innodb_snapshot_isolation.
	snapshot bool
	// replicaReads has each node answer transactions that only read.
	replicaReads bool
	// galera has every node take writes, which the others certify.
	galera bool
	// image is the container image, such as that of another version; empty for the usual one.
	image string
}

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"isolation=read-committed", "isolation=serializable", "innodb_snapshot_isolation=on", "reads=replica", "replication=galera", "image=mariadb:11.8"}

// ParseOptions reads "key=value,key=value", such as "isolation=serializable"; empty means the defaults.
//
//	isolation=read-uncommitted|read-committed|repeatable-read|serializable
//	innodb_snapshot_isolation=off|on
//	reads=primary|replica
//	replication=asynchronous|galera
//	image=REFERENCE
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Isolation(&o.isolation, sql.LevelRepeatableRead,
			sql.LevelReadUncommitted, sql.LevelReadCommitted, sql.LevelRepeatableRead, sql.LevelSerializable),
		options.Switch("innodb_snapshot_isolation", &o.snapshot, "off", "on"),
		options.Switch("reads", &o.replicaReads, "primary", "replica"),
		options.Switch("replication", &o.galera, "asynchronous", "galera"),
		options.Image(&o.image),
	}
}

// claim is argued in the package comment.
func (o Options) claim() history.Claim {
	isolation, registers := history.ReadCommitted, history.Linearizable
	if o.galera {
		return history.Claim{CAP: "CP", Guarantees: []string{history.MonotonicReads, isolation}}
	}
	switch {
	case o.isolation == sql.LevelReadUncommitted:
		isolation = history.ReadUncommitted
	case o.replicaReads:
	case o.isolation == sql.LevelSerializable:
		isolation = history.Serializable
	case o.isolation == sql.LevelDefault && o.snapshot:
		isolation = history.SnapshotIsolation
	}
	if o.replicaReads {
		registers = history.LinearizableWrites
	}
	return history.Claim{CAP: "CP", Guarantees: []string{registers, isolation}}
}

// Target returns the target. Its World is nil.
func Target(options Options) harness.Target {
	target := harness.Target{
		Name:        "mariadb",
		Options:     options.String(),
		Claim:       options.claim(),
		Program:     options.program,
		Ready:       options.ready,
		Prepare:     options.prepare,
		Open:        options.open,
		LogPatterns: []*regexp.Regexp{corruption},
	}
	if options.galera {
		target.Ports = []string{groupPort, missedPort}
	} else {
		target.Leader = func(context.Context, cluster.Cluster) (cluster.Node, error) { return primary, nil }
		target.NoFailover = true
	}
	caller.TraitsOf(&target).ClaimsWhatApplies = true
	return target
}

// corruption is what a server logs that crashes, or finds its data to be not what it wrote. InnoDB aborts if its disk
// fails, so signal 6 is left to the rules for exits.
var corruption = regexp.MustCompile(`\[ERROR\] (mysqld|mariadbd) got signal (4|7|8|11)|Assertion failure|Database page corruption|is corrupted`)

// connect returns a node's database, which is reached over one connection, as soon as it is needed.
func connect(c cluster.Cluster, address string) (*sql.DB, error) {
	db, _, err := sqlclient.Open("mysql://root@"+address+"/test", c.Dial)
	return db, err
}

// ready is Target.Ready: every node answers, and knows all others if it is to.
func (o Options) ready(ctx context.Context, c cluster.Cluster) error {
	for _, node := range c.Nodes() {
		db, err := connect(c, c.Address(node))
		if err != nil {
			return err
		}
		defer db.Close()
		var size int
		const members = `SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'wsrep_cluster_size'`
		if err := db.QueryRowContext(ctx, members).Scan(&size); err != nil {
			return fmt.Errorf("query %s: %w", node, err)
		}
		if o.galera && size != len(c.Nodes()) {
			return fmt.Errorf("%s reports a cluster size of %d", node, size)
		}
	}
	return nil
}

// prepare is Target.Prepare. It creates the tables and waits until the replicas have them.
func (o Options) prepare(ctx context.Context, c cluster.Cluster) error {
	db, err := connect(c, c.Address(primary))
	if err != nil {
		return err
	}
	defer db.Close()
	if err := sqltxn.MySQL.Prepare(ctx, db); err != nil {
		return err
	}
	if o.galera {
		return shortenTimeouts(ctx, c)
	}
	return awaitReplicas(ctx, c, db)
}

// open is Target.Open.
func (o Options) open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	open := func(node cluster.Node) (*sqltxn.Client, error) {
		db, err := connect(c, c.ClientAddress(node, ""))
		return sqltxn.New(db, o.isolation, sqltxn.MySQL), err
	}
	if o.galera {
		return open(node)
	}
	client, err := open(primary)
	if !o.replicaReads || node == primary || err != nil {
		return client, err
	}
	replica, err := open(node)
	return sqltxn.Apart(client, replica), err
}
