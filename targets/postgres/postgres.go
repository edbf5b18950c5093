// Package postgres is the target postgres: PostgreSQL 15, a primary with streaming standbys.
//
// # A node
//
// Each node is one server (node.go). That of n1 is the primary, for good: nobody promotes a standby.
// With failover=patroni, each node has a member of etcd and Patroni, too (patroni.go). Who holds a lock
// in etcd is the primary.
// PostgreSQL refuses to run as root, and so there are only containers, where another user can be made.
//
// # A client
//
// Clients write on the primary, whichever node they are of. With Patroni, they try one server after the
// other until one takes writes, as libpq does with several hosts and target_session_attrs=read-write.
// With reads=standby, transactions that only read go to the client's own node.
//
// # What it claims
//
// PostgreSQL's documentation (https://www.postgresql.org/docs/15/transaction-iso.html) says that
// repeatable read "only sees data committed before the transaction began", and that it is "implemented
// using a technique known in academic database literature and in some other database products as
// Snapshot Isolation". The serializable level "guarantees that any set of concurrent transactions will
// have the same effect as if they were run one at a time".
//
// A standby shows transactions in the order of the log, and the primary in the order in which they end
// there. So two that read on different nodes may disagree which of two transactions was first, a long
// fork, also if replication is synchronous. What was read on a standby may not be visible on the
// primary yet, where the reader then writes. Each snapshot is one of whole transactions, and no more
// than that is claimed of reads=standby.
//
// Patroni's documentation (https://patroni.readthedocs.io/en/latest/replication_modes.html) says that with
// asynchronous replication "the cluster is allowed to lose some committed transactions". With
// synchronous_mode, it "will not promote a standby unless it is certain that the standby contains all
// transactions that may have returned a successful commit status to client". But a transaction whose
// client gave up waiting for the standby is seen by others, and may be lost. So nothing is claimed
// of what transactions see during faults, in either mode.
package postgres

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/targets/internal/options"
	"github.com/rashomon-io/rashomon/targets/internal/sqlclient"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

const image = "postgres:15"

// Options are what a user can choose. The zero Options are PostgreSQL's defaults.
type Options struct {
	// isolation is the level of transactions; the default is read committed.
	isolation sql.IsolationLevel
	// standbyReads has each node answer transactions that only read.
	standbyReads bool
	// synchronous has the primary acknowledge what a standby has applied.
	synchronous bool
	// Patroni has a standby take the place of a primary that is gone.
	Patroni bool
	// image is the container image, such as that of another version; empty for the usual one.
	image string
}

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"isolation=repeatable-read", "isolation=serializable", "reads=standby", "synchronous=yes", "failover=patroni", "image=postgres:17"}

// ParseOptions reads "key=value,key=value", such as "isolation=serializable"; empty means the defaults.
//
//	isolation=read-committed|repeatable-read|serializable
//	reads=primary|standby
//	synchronous=no|yes
//	failover=none|patroni
//	image=REFERENCE
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Isolation(&o.isolation, sql.LevelReadCommitted, sql.LevelReadCommitted, sql.LevelRepeatableRead, sql.LevelSerializable),
		options.Switch("reads", &o.standbyReads, "primary", "standby"),
		options.Switch("synchronous", &o.synchronous, "no", "yes"),
		options.Switch("failover", &o.Patroni, "none", "patroni"),
		options.Image(&o.image),
	}
}

// claim is argued in the package comment.
func (o Options) claim() history.Claim {
	if o.Patroni {
		claim := history.Claim{CAP: "AP", Expect: slices.Concat(anomaly.OfIsolation(), anomaly.OfLoss())}
		if o.synchronous {
			claim.CAP = "CP"
			claim.Expect = slices.DeleteFunc(claim.Expect, func(name string) bool { return name == string(anomaly.LostCommit) })
		} else if !o.standbyReads {
			o.Patroni = false
			claim.Guarantees = o.claim().Guarantees
			claim.Guarantees[0] = history.LinearizableWhenHealthy
		}
		return claim
	}
	claim := history.Claim{CAP: "CP", Guarantees: []string{history.Linearizable}}
	switch {
	case o.isolation == sql.LevelDefault:
		claim.Guarantees = append(claim.Guarantees, history.ReadCommitted)
	case o.standbyReads:
		claim.Guarantees = append(claim.Guarantees, history.ReadAtomic)
	case o.isolation == sql.LevelRepeatableRead:
		claim.Guarantees = append(claim.Guarantees, history.StrongSnapshot)
	default:
		claim.Guarantees = append(claim.Guarantees, history.Serializable, history.StrongSnapshot)
	}
	if o.standbyReads {
		claim.Guarantees[0] = history.LinearizableWrites
	}
	return claim
}

// Target returns the target. Its World is nil.
func Target(options Options) harness.Target {
	target := harness.Target{
		Name:        "postgres",
		Options:     options.String(),
		Claim:       options.claim(),
		Program:     options.program,
		Ready:       options.ready,
		Prepare:     options.prepare,
		Open:        options.open,
		Leader:      options.leader,
		NoFailover:  !options.Patroni,
		LogPatterns: []*regexp.Regexp{corruption},
		IgnoreLogs:  []*regexp.Regexp{failedDisk},
	}
	if options.Patroni {
		target.Ports = []string{patroniPort, etcdPort, memberPort}
		target.Elected = promoted
	}
	caller.TraitsOf(&target).ClaimsWhatApplies = true
	return target
}

// promoted is what Patroni logs that has made its server the primary.
var promoted = regexp.MustCompile(`promoted self to leader|initialized a new cluster`)

// corruption is what a server logs that gives up, or finds its data to be not what it wrote.
var corruption = regexp.MustCompile(`PANIC: |invalid page in block|page verification failed|was terminated by signal (7|11)|` + aborted)

// aborted matches what a failed assertion or the C library prints before an abort. The signal itself also follows each PANIC.
const aborted = `TRAP: |double free or corruption|(free|malloc|realloc)\(\): |stack smashing detected`

// failedDisk is how a server gives up because its disk has failed.
var failedDisk = regexp.MustCompile(`PANIC: .*(Input/output error|No space left on device)`)

// connect returns a database, which is reached over one connection, as soon as it is needed. Of several
// addresses, it is the first one that takes writes.
func connect(c cluster.Cluster, addresses ...string) *sql.DB {
	var hosts, ports []string
	for _, address := range addresses {
		host, port, _ := net.SplitHostPort(address)
		hosts, ports = append(hosts, host), append(ports, port)
	}
	parameters := url.Values{"host": {strings.Join(hosts, ",")}, "port": {strings.Join(ports, ",")}}
	if len(addresses) > 1 {
		parameters.Set("target_session_attrs", "read-write")
		parameters.Set("connect_timeout", "2") // seconds for each
	}
	nodes := map[string]cluster.Node{}
	for _, node := range c.Nodes() {
		nodes[c.ClientAddress(node, "")] = node
	}
	db, _, err := sqlclient.Open("postgres://postgres@/postgres?"+parameters.Encode(), sqlclient.At(c.Dial, nodes))
	if err != nil { // what the user's environment says of PostgreSQL is wrong
		panic(err)
	}
	return db
}

// ready is Target.Ready: all standbys follow the primary.
func (o Options) ready(ctx context.Context, c cluster.Cluster) error {
	leader, err := o.leader(ctx, c)
	if err != nil {
		return err
	}
	db := connect(c, c.Address(leader))
	defer db.Close()
	const followers = `SELECT count(*), count(*) FILTER (WHERE sync_state <> 'async') FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn IS NOT NULL`
	var following, synchronous int
	if err := db.QueryRowContext(ctx, followers).Scan(&following, &synchronous); err != nil {
		return fmt.Errorf("query %s: %w", leader, err)
	}
	standbys := len(c.Nodes()) - 1
	if following != standbys || o.synchronous && synchronous == 0 && standbys > 0 {
		return fmt.Errorf("%d of %d standbys are streaming from the primary, %d synchronously", following, standbys, synchronous)
	}
	return nil
}

func (o Options) prepare(ctx context.Context, c cluster.Cluster) error {
	leader, err := o.leader(ctx, c)
	if err != nil {
		return err
	}
	db := connect(c, c.Address(leader))
	defer db.Close()
	return sqltxn.PostgreSQL.Prepare(ctx, db)
}

// leader is Target.Leader. One that was cut off may take writes for another while, so the newest
// timeline decides, with which the name of its log begins.
func (o Options) leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	if !o.Patroni {
		return first, nil
	}
	logs := concurrently.Map(c.Nodes(), func(node cluster.Node) (log string) {
		db := connect(c, c.Address(node))
		defer db.Close()
		_ = db.QueryRowContext(ctx, `SELECT pg_walfile_name(pg_current_wal_lsn())`).Scan(&log) // which a standby refuses
		return log
	})
	newest := slices.Max(logs)
	if newest == "" {
		return "", errors.New("no node is a primary")
	}
	return c.Nodes()[slices.Index(logs, newest)], nil
}

// open is Target.Open.
func (o Options) open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	nodes := []cluster.Node{first}
	if o.Patroni { // the client's own, then the others
		own := slices.Index(c.Nodes(), node)
		nodes = slices.Concat(c.Nodes()[own:], c.Nodes()[:own])
	}
	addresses := xslices.Map(nodes, func(node cluster.Node) string { return c.ClientAddress(node, "") })
	client := sqltxn.New(connect(c, addresses...), o.isolation, sqltxn.PostgreSQL)
	if !o.standbyReads {
		return client, nil
	}
	level := min(o.isolation, sql.LevelRepeatableRead) // a standby refuses to be serializable
	return sqltxn.Apart(client, sqltxn.New(connect(c, c.ClientAddress(node, "")), level, sqltxn.PostgreSQL)), nil
}
