// Package nats is the target nats: NATS JetStream, streams of messages that are replicated by
// Raft, with its official client.
//
// # A node
//
// Each node is one server of a cluster, with its streams on disk. Servers meet at a port of
// their own, the routes. Every stream has three replicas; the data directory is never synced
// but each two minutes, unless sync_interval=always says otherwise.
//
// # What it claims
//
// NATS' documentation (https://docs.nats.io/nats-concepts/jetstream) says:
//
//   - "For writes (publications to a stream), the formal consistency model of NATS JetStream is
//     Linearizable."
//   - Monotonic reads and monotonic writes are guaranteed. Reading one's own writes is not, as
//     direct gets "may be served by followers or mirrors. More consistent results can be
//     achieved by sending get requests to the stream leader". So reads may be stale either way:
//     the leader asks nobody before it answers.
//   - "If multiple servers fail simultaneously, all due to an OS failure, and before their data
//     has been fsync-ed, the cluster may fail to recover the most recently acknowledged
//     messages." With sync_interval=always, servers sync "after every message before it is
//     acknowledged". So acknowledged messages may be lost by default, with all that follows
//     from it, and else not.
//   - A work queue gives each message to one, and gives it again if that one does not
//     acknowledge it in time, so no order is promised.
package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/targets/internal/node"
	"github.com/rashomon-io/rashomon/targets/internal/options"
	"github.com/rashomon-io/rashomon/targets/internal/published"
)

// server returns the NATS server. Like etcd, it runs in the simulation if the user names its version.
func (o Options) server() published.Server {
	return published.Server{Name: "nats-server", Module: "github.com/nats-io/nats-server/v2", Image: "nats:", Simulated: o.Version != ""}
}

// usualVersion is the version that the published results describe.
const usualVersion = "2.15.3"

const (
	// routes is the port at which servers meet.
	routes = "routes"
	// replicas are of each stream, or as many as there are servers.
	replicas = 3
	// askBudget is for one server's answer about who leads.
	askBudget = 300 * time.Millisecond
	// createBudget is for one attempt to create a stream.
	createBudget = 3 * time.Second
)

// Options are what a user can choose. The zero Options are NATS' defaults, and reads through
// the leader.
type Options struct {
	// alwaysSync has servers sync each message before they acknowledge it.
	alwaysSync bool
	// directReads lets any replica answer reads from its own copy, as NATS' client does for
	// buckets.
	directReads bool
	// Version is the servers', such as "2.12.1"; empty for the usual one.
	Version string
	// upgrade is another version, by which the family upgrade replaces nodes.
	upgrade string
}

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"sync_interval=always", "reads=direct", "version=2.12.1", "version=2.10.22,upgrade=2.12.1"}

// ParseOptions reads "key=value,key=value", such as "sync_interval=always"; empty means the
// defaults.
//
//	sync_interval=2m|always
//	reads=leader|direct
//	version=VERSION                of 2
//	upgrade=VERSION                of the same minor version, or a higher one
func ParseOptions(text string) (Options, error) {
	parsed, err := options.Parse(text, (*Options).list, Choices)
	if err == nil {
		err = published.CheckUpgrade(parsed.Version, parsed.upgrade)
	}
	return parsed, err
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Switch("sync_interval", &o.alwaysSync, "2m", "always"),
		options.Switch("reads", &o.directReads, "leader", "direct"),
		options.Version("version", &o.Version, "2"),
		options.Version("upgrade", &o.upgrade, "2"),
	}
}

// elected is what a server logs that leads the cluster's metadata, and so gives streams their leaders.
var elected = regexp.MustCompile(`Self is new JetStream cluster metadata leader`)

// Target returns the target. Its World is nil.
func Target(options Options) harness.Target {
	target := harness.Target{
		Name:    "nats",
		Options: options.String(),
		Claim:   options.claim(),
		Ports:   []string{routes},
		Program: options.program,
		Install: options.server().Install(options.version(), options.upgrade),
		Upgrade: published.Upgrade(options.Version, options.upgrade, options.upgraded().program),
		Ready:   ready,
		Prepare: prepare,
		Open:    options.open,
		Leader:  leader,
		Join:    join,
		Leave:   leave,
		Members: members,
		Elected: elected,
		Probe:   options.probe(),

		Maintenance: harness.Maintenance{Transfer: stepDown},
	}
	caller.TraitsOf(&target).ClaimsWhatApplies = true
	return target
}

// claim is argued in the package comment.
func (o Options) claim() history.Claim {
	claim := history.Claim{CAP: "CP", Expect: []string{string(anomaly.StaleRead), string(anomaly.OutOfOrder)}}
	if o.alwaysSync {
		claim.Guarantees = []string{history.LinearizableWrites, history.MonotonicReads, history.MonotonicWrites}
		return claim
	}
	claim.Expect = append(claim.Expect,
		string(anomaly.LostCommit), string(anomaly.DoubleSwap), string(anomaly.Resurrected), string(anomaly.Disorder),
		string(anomaly.OffsetReused), string(anomaly.OffsetWentBack), string(anomaly.DequeuedTwice),
		string(anomaly.RevisionReused), string(anomaly.RevisionWentBack), string(anomaly.MissedEvent))
	return claim
}

func (o Options) version() string { return cmp.Or(o.Version, usualVersion) }

// upgraded are the options of nodes that run the other version.
func (o Options) upgraded() Options {
	o.Version = o.upgrade
	return o
}

// program runs one server.
func (o Options) program(place cluster.Place) cluster.Program {
	var others []string
	for _, member := range node.Members(place) {
		if member != place.Node {
			others = append(others, fmt.Sprintf("%q", "nats://"+place.Public[member][routes]))
		}
	}
	interval := "2m"
	if o.alwaysSync {
		interval = "always"
	}
	configuration := fmt.Sprintf("server_name: %q\nlisten: %q\njetstream { store_dir: %q, sync_interval: %q }\n", place.Node, place.Listen, place.Data, interval)
	configuration += fmt.Sprintf("accounts { $SYS { users: [{ user: %q, password: %q }] } }\n", administrator, administrator)
	if own := place.Ports[routes]; len(others) > 0 { // one server alone is no cluster
		configuration += fmt.Sprintf("cluster { name: trial, listen: %q, advertise: %q, no_advertise: true, routes: [%s] }\n", own.Listen, own.Public, strings.Join(others, ", "))
	}
	const file = "nats.conf"
	program := o.server().Program(place.World, o.version())
	program.Args = []string{"--config", place.Data + "/" + file}
	program.Files = map[string][]byte{file: []byte(configuration)}
	return program
}

// ready is Target.Ready: JetStream answers through every server, and every server hears all
// of them. Replies are lost until all routes are there.
func ready(ctx context.Context, c cluster.Cluster) error {
	var conns []*nats.Conn
	var heard []*nats.Subscription
	for _, node := range c.Nodes() {
		asked := &client{address: c.Address(node)}
		defer asked.Close()
		conn, err := asked.connection(ctx)
		if err != nil {
			return fmt.Errorf("connect to %s: %w", node, err)
		}
		hears, err := conn.SubscribeSync(runenv.Key(c, "ready"))
		if err != nil {
			return fmt.Errorf("subscribe through %s: %w", node, err)
		}
		if _, err := asked.ask(ctx, "INFO", nil); err != nil {
			return fmt.Errorf("query JetStream on %s: %w", node, err)
		}
		conns, heard = append(conns, conn), append(heard, hears)
	}
	for i, node := range c.Nodes() {
		if err := hearAll(ctx, heard[i], conns); err != nil {
			return fmt.Errorf("%s does not receive messages from all servers: %w", node, err)
		}
	}
	return nil
}

// hearAll publishes through each connection until the subscription has received a message from all of them. A server
// drops a message if it has not yet learned of the subscription.
func hearAll(ctx context.Context, subscription *nats.Subscription, conns []*nats.Conn) error {
	const patience = 50 * time.Millisecond
	for senders := map[string]bool{}; len(senders) < len(conns); {
		for _, conn := range conns {
			if err := conn.Publish(subscription.Subject, []byte(conn.ConnectedServerId())); err != nil {
				return err
			}
		}
		round, cancel := context.WithTimeout(ctx, patience)
		var err error
		for err == nil && len(senders) < len(conns) {
			var message *nats.Msg
			if message, err = subscription.NextMsgWithContext(round); err == nil {
				senders[string(message.Data)] = true
			}
		}
		cancel()
		if err != nil && (ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded)) {
			return err
		}
	}
	return nil
}

// The streams, by what they hold. Clients use one of them in a trial.
const (
	registers = "KV_registers"
	keys      = "KV_keys"
	set       = "set"
	queue     = "queue"
	log       = "log"
)

var streams = []string{registers, set, queue, log, keys}

// prepare creates them, in this order.
func prepare(ctx context.Context, c cluster.Cluster) error {
	first := &client{address: c.Address(c.Nodes()[0])}
	defer first.Close()
	conn, err := first.connection(ctx)
	if err != nil {
		return err
	}
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	copies := min(replicas, len(c.Nodes()))
	if err := placed(ctx, func(ctx context.Context) error {
		_, err := js.CreateOrUpdateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: strings.TrimPrefix(registers, "KV_"), Replicas: copies})
		return err
	}); err != nil {
		return fmt.Errorf("create the bucket: %w", err)
	}
	for _, configuration := range []jetstream.StreamConfig{
		{Name: set, Subjects: []string{set + ".*"}},
		{Name: queue, Subjects: []string{queue + ".>"}, Retention: jetstream.WorkQueuePolicy},
		{Name: log, Subjects: []string{log}, AllowDirect: true},
		{Name: keys, Subjects: []string{keySubjects + ">"}, AllowDirect: true},
	} {
		configuration.Replicas = copies
		if err := placed(ctx, func(ctx context.Context) error {
			_, err := js.CreateOrUpdateStream(ctx, configuration)
			return err
		}); err != nil {
			return fmt.Errorf("create the stream %s: %w", configuration.Name, err)
		}
	}
	return nil
}

// placed creates something again until that is answered, and there is a place for its
// replicas: at first, replies may be lost, and servers have not told each other of their disks.
func placed(ctx context.Context, create func(context.Context) error) error {
	const noPlace = 10005 // "no suitable peers for placement"
	for {
		attempt, cancel := context.WithTimeout(ctx, createBudget)
		err := create(attempt)
		cancel()
		again := hasCode(err, noPlace) || errors.Is(err, context.DeadlineExceeded)
		if !again || ctx.Err() != nil {
			return err
		}
		pause(ctx)
	}
}
