// Package etcd is the target etcd: the key-value store on Raft that keeps
// Kubernetes' state, with its official client.
//
// # A node
//
// Each node is one member, with its data on disk. Peers and clients use a port each. A
// member that joins begins as a learner.
//
// # A client
//
// A client is pinned to its node's member and asks no other. Members forward
// writes to the leader themselves, so it takes no detour around a partition.
//
// # Reads
//
// A linearizable read confirms with a majority that the leader still leads, and
// waits until the member has applied what was committed then. A serializable one
// is the member's own state, however old: etcd's documentation promises no more
// ("KV API guarantees", https://etcd.io/docs/v3.5/learning/api_guarantees/).
//
// # Locks
//
// A lock of package concurrency is a key that a lease keeps alive. When its
// holder is cut off or too slow, the lease ends and somebody else gets the lock,
// while the holder still thinks that it has it. No lease can prevent that; a
// fencing token can, if what the lock protects refuses old ones. The token is the
// revision at which the holder put the lock's key, which grows from hold to
// hold ("Usage of lock and lease", https://etcd.io/docs/v3.5/learning/why/).
package etcd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/targets/images"
	"github.com/rashomon-io/rashomon/targets/internal/options"
	"github.com/rashomon-io/rashomon/targets/internal/published"
)

// server is etcd in the version that the user names. Its module replaces others, so that its
// own main package cannot be built from elsewhere.
var server = published.Server{Name: "etcd", Module: "go.etcd.io/etcd/server/v3", Image: "quay.io/coreos/etcd:v", Simulated: true, Main: `package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
`}

const (
	image = "quay.io/coreos/etcd:v3.5.21"
	// peerPort is where members hear each other. They tell each other its
	// address, so it is public. Clients use the main one.
	peerPort = "peer"
	// statusBudget is for one member's answer about itself.
	statusBudget = 300 * time.Millisecond
)

// Options are what a user can choose. The zero Options are linearizable, with
// fencing tokens.
type Options struct {
	// serializableReads lets each member answer reads from its own state.
	serializableReads bool
	// noFencing hides the locks' fencing tokens.
	noFencing bool
	// noFsync has members sync nothing, which etcd calls unsafe.
	noFsync bool
	// defaultTimes are etcd's own: a heartbeat each 100 ms, an election after 1 s
	// without. Otherwise they are half of that.
	defaultTimes bool
	// Lease is after what time without its holder a lock is free, in whole
	// seconds; 0 means DefaultLease.
	Lease time.Duration
	// version is etcd's, such as "3.5.2"; empty for whatever is in PATH or in the Image.
	version string
	// upgrade is another version, by which the family upgrade replaces nodes.
	upgrade string
	// hostNames gives members host names in their peer URLs, which the fault newip needs.
	hostNames bool
	// image is the container image; empty for the usual one, or that of the Version.
	image string
}

// defaultLease is a lock's. etcd's least is 1.5 election time-outs, rounded up to
// seconds: this with its own, else minLease. It grants no less, whatever is asked for.
const defaultLease = 2 * time.Second

const (
	minLease = time.Second
	maxLease = time.Hour
)

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"reads=serializable", "fencing=no", "unsafe-no-fsync=true", "timeouts=default", "lease=1s", "peers=names", "image=quay.io/coreos/etcd:v3.6.0", "version=3.5.2", "version=3.5.21,upgrade=3.6.5"}

// ParseOptions reads "key=value,key=value", such as "reads=serializable"; empty
// means the defaults.
//
//	reads=linearizable|serializable
//	fencing=yes|no
//	unsafe-no-fsync=false|true
//	timeouts=tuned|default
//	peers=addresses|names
//	lease=DURATION                 1s, or with timeouts=default 2s, to 1h, in whole seconds
//	version=VERSION                of 3.5 to 3.7
//	upgrade=VERSION                of the same, or a higher one
//	image=REFERENCE
func ParseOptions(text string) (Options, error) {
	parsed, err := options.Parse(text, (*Options).list, Choices)
	switch {
	case err != nil:
		return Options{}, err
	case parsed.version != "" && parsed.image != "":
		return Options{}, fmt.Errorf("version=%q cannot be combined with image=, which determines the version", parsed.version)
	case parsed.defaultTimes && parsed.Lease == minLease:
		return Options{}, fmt.Errorf("lease=%q cannot be combined with timeouts=default: etcd's minimum lease is then %v", minLease, defaultLease)
	}
	return parsed, published.CheckUpgrade(parsed.version, parsed.upgrade)
}

// upgraded are the options of nodes that run the other version.
func (o Options) upgraded() Options {
	o.version = o.upgrade
	return o
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Switch("reads", &o.serializableReads, "linearizable", "serializable"),
		options.Switch("fencing", &o.noFencing, "yes", "no"),
		options.Switch("unsafe-no-fsync", &o.noFsync, "false", "true"),
		options.Switch("timeouts", &o.defaultTimes, "tuned", "default"),
		options.Switch("peers", &o.hostNames, "addresses", "names"),
		options.Duration("lease", &o.Lease, defaultLease, minLease, maxLease, time.Second),
		options.Version("version", &o.version, "3.5", "3.6", "3.7"),
		options.Version("upgrade", &o.upgrade, "3.5", "3.6", "3.7"),
		options.Image(&o.image),
	}
}

// Target returns the target. Its World is nil.
func Target(options Options) harness.Target {
	// A lock on a lease may always have two holders, whatever else holds.
	claim := history.Claim{CAP: "CP", Expect: []string{string(anomaly.HeldTwice)}}
	if options.serializableReads {
		claim.Expect = append(claim.Expect, string(anomaly.StaleRead))
		claim.Guarantees = []string{history.LinearizableWrites}
	}
	if options.noFsync { // a member may serve for a while before it reads what a power loss has broken
		claim = history.Claim{CAP: "CP", Expect: slices.Concat(anomaly.OfLostLog(), anomaly.OfIsolation(), []string{string(anomaly.NodeCrashed)})}
	}
	all := new(registry)
	target := harness.Target{
		Name:        "etcd",
		Options:     options.String(),
		Claim:       claim,
		Settings:    options.settings(),
		Ports:       []string{peerPort},
		Services:    cluster.Services{HostNames: options.hostNames},
		Program:     all.program(options.program),
		Install:     server.Install(options.version, options.upgrade),
		Upgrade:     published.Upgrade(options.version, options.upgrade, options.upgraded().program),
		Ready:       ready,
		Open:        options.open,
		Leader:      leader,
		LogPatterns: []*regexp.Regexp{corruption},
		IgnoreLogs:  []*regexp.Regexp{failedDisk},
		Elected:     elected,
		Join:        all.join,
		Leave:       all.leave,
		Members:     all.members,
		Maintenance: maintenance,
		Probe:       probe,

		ReplicatedLog: harness.ReplicatedLog{Files: []string{walFiles}, Read: readWAL},
	}
	caller.TraitsOf(&target).ClaimsWhatApplies = true
	return target
}

// elected is what a member logs that has won an election.
var elected = regexp.MustCompile(` became leader at term (\d+)`)

// corruption is what a member logs that panics, gives up, or finds its log or its
// peers' data to be not what it wrote.
var corruption = regexp.MustCompile(`"level":"(panic|fatal)"|found data inconsistency with peers|etcdserver: corrupt cluster|Was the raft log corrupted|walpb: crc mismatch`)

// failedDisk is how a member announces that it gives up because its disk has failed. The exit still needs a fault to explain it.
var failedDisk = regexp.MustCompile(`"level":"(panic|fatal)".*(input/output error|no space left on device)`)

// program runs one member. What is in its data directory wins over the flags
// about the first cluster, so a restart needs no others.
func (o Options) program(place cluster.Place) cluster.Program {
	heartbeat, election := "50", "500"
	if o.defaultTimes {
		heartbeat, election = "100", "1000"
	}
	program := cluster.Program{Path: "etcd", Container: images.Container(image, o.image)}
	if o.version != "" {
		program = server.Program(place.World, o.version)
	}
	advertised := place.Listen
	if o.hostNames {
		advertised = place.Peers[place.Node]
	}
	program.Args = append(initialCluster(place),
		"--name", place.Node,
		"--data-dir", filepath.Join(place.Data, "etcd"),
		"--listen-client-urls", "http://"+place.Listen,
		"--advertise-client-urls", "http://"+advertised,
		"--listen-peer-urls", "http://"+place.Ports[peerPort].Listen,
		"--initial-advertise-peer-urls", "http://"+place.Ports[peerPort].Public,
		"--heartbeat-interval", heartbeat,
		"--election-timeout", election,
		"--pre-vote=true",
		"--max-wals", "0", // all are kept
		"--logger", "zap",
	)
	program.Args = slices.Concat(program.Args, o.flags(place.Settings), o.corruptionChecks())
	if o.noFsync {
		program.Args = append(program.Args, "--unsafe-no-fsync")
	}
	return program
}

// ready is Target.Ready: all members name one leader, and each can read through it.
func ready(ctx context.Context, c cluster.Cluster) error {
	statuses := ask(ctx, c, statusBudget)
	for _, s := range statuses {
		switch first := statuses[0]; {
		case s.err != nil:
			return fmt.Errorf("query %s for the leader: %w", s.node, s.err)
		case s.leader == 0 || s.leader != first.leader:
			return fmt.Errorf("no agreed leader: %s reports %x and %s reports %x", s.node, s.leader, first.node, first.leader)
		}
	}
	var reads errgroup.Group
	for _, node := range c.Nodes() {
		reads.Go(func() error {
			member, err := dial(c.Address(node))
			if err != nil {
				return err
			}
			_, err = member.Get(ctx, runenv.Key(c, "ready"))
			if err := errors.Join(err, member.Close()); err != nil {
				return fmt.Errorf("read through %s: %w", node, err)
			}
			return nil
		})
	}
	return reads.Wait()
}

// leader is Target.Leader. A leader that is cut off may believe in itself for
// another while, so the highest term decides.
func leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	var best status
	deadline, _ := ctx.Deadline() // Half of the time is left for another query.
	for _, s := range ask(ctx, c, max(statusBudget, time.Until(deadline)/2)) {
		if s.err == nil && s.leader == s.member && (best.node == "" || s.term > best.term) {
			best = s
		}
	}
	if best.node == "" {
		return "", errors.New("no member reports being the leader")
	}
	return best.node, nil
}

// A status is what a member says of itself.
type status struct {
	node                 cluster.Node
	member, leader, term uint64
	err                  error
}

// ask asks all members at once for their status. It waits longer than statusBudget only while no leader has answered.
func ask(ctx context.Context, c cluster.Cluster, limit time.Duration) []status {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	due := time.Now().Add(statusBudget)
	return concurrently.Map(c.Nodes(), func(node cluster.Node) status {
		s := statusOf(ctx, c.Address(node))
		if s.err == nil && s.leader == s.member {
			time.AfterFunc(time.Until(due), cancel)
		}
		s.node = node
		return s
	})
}

func statusOf(ctx context.Context, address string) status {
	member, err := dial(address)
	if err != nil {
		return status{err: err}
	}
	defer member.Close()
	answer, err := member.Status(ctx, address)
	if err != nil {
		return status{err: err}
	}
	return status{member: answer.Header.MemberId, leader: answer.Leader, term: answer.RaftTerm}
}

// dial returns a client of one member, to which it need not be connected.
func dial(address string) (*clientv3.Client, error) {
	return clientv3.New(configuration(address))
}
