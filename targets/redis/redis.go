// Package redis is the target redis: Redis with Sentinel, version 7, as it is
// deployed to survive the loss of a node.
//
// # A node
//
// Each node runs a redis-server and a redis-sentinel (node.go). The server of n1
// begins as the primary, the others as its replicas. A majority of sentinels that
// has not heard from the primary for a while promotes a replica, and tells the
// other servers to follow it.
//
// # A client
//
// A client is pinned to a node and goes where that node leads it: to the node's
// own server if that is a primary, else to the primary that it replicates from,
// but only while that link works (client.go). So who is cut off together with the
// old primary goes on writing to it, as applications in its data centre would.
//
// # Weakness
//
// Replication is asynchronous: a primary answers first and replicates later. One
// that is cut off, paused or just slow goes on acknowledging writes until
// somebody tells it of its successor; it then becomes a replica, takes a full
// copy, and what it acknowledged meanwhile is gone. Until then there are two
// primaries. WAIT and min-replicas-to-write narrow the window and do not close
// it: Redis' own documentation of both says so, and of its replication that
// acknowledged writes can be lost in a failover.
// (https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/,
// https://redis.io/docs/latest/commands/wait/)
//
// # Durability
//
// As Redis comes, it takes a snapshot once a minute at the most, so a server
// that is killed and restarted has an older state, or none. If it is the primary
// and back before its absence is noticed, all replicas copy that.
package redis

import (
	"fmt"
	"net"
	"regexp"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/images"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

const (
	image = "redis:7"
	// The ports of a node. The main one is not used: Redis' nodes tell each other
	// their addresses, so they need public ones.
	serverPort   = "server"
	sentinelPort = "sentinel"
	// primaryName is what the sentinels call the primary that they watch.
	primaryName = "rashomon"
)

// Options are what a user can choose. The zero Options are Redis' defaults, but
// for its times.
type Options struct {
	// replicaReads lets each node's own server answer reads.
	replicaReads bool
	// wait is for how many replicas a client waits after each write, by WAIT. A
	// write that fewer acknowledged in time has an unknown outcome.
	wait int
	// minReplicas is min-replicas-to-write: with fewer that lag by no more than
	// min-replicas-max-lag (10 s, or tuned 2 s), a primary refuses writes.
	minReplicas int
	// appendFsync is when the append-only file reaches the disk: "no",
	// "everysec" or "always". Empty means that there is no such file.
	appendFsync string
	// defaultTimes are Redis' own, which suit trials of many minutes: a primary
	// is down after 30 s. Otherwise they are tuned to trials of seconds.
	defaultTimes bool
	// lease is after what time a lock expires that was not released, 0 for
	// DefaultLease.
	lease time.Duration
	// image is the container image, such as that of another version; empty for
	// the usual one, and for whatever version is in PATH.
	image string
}

// defaultLease is a lock's.
const defaultLease = 2 * time.Second

// The ranges of options.
const (
	maxReplicas = cluster.MaxNodes - 1
	minLease    = 10 * time.Millisecond
	maxLease    = time.Hour
)

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{
	"reads=replica", "wait=1", "min-replicas-to-write=1", "appendfsync=always", "timeouts=default", "lease=2s", "image=redis:8",
}

// ParseOptions reads "key=value,key=value", such as "reads=replica,wait=1"; empty
// means the defaults.
//
//	reads=primary|replica
//	wait=N, min-replicas-to-write=N    0 to 63
//	appendfsync=no|everysec|always
//	timeouts=tuned|default
//	lease=DURATION                     10ms to 1h, in whole milliseconds
//	image=REFERENCE
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Switch("reads", &o.replicaReads, "primary", "replica"),
		options.Number("wait", &o.wait, maxReplicas, "a number of replicas"),
		options.Number("min-replicas-to-write", &o.minReplicas, maxReplicas, "a number of replicas"),
		options.Word("appendfsync", &o.appendFsync, "", "no", "everysec", "always"),
		options.Switch("timeouts", &o.defaultTimes, "tuned", "default"),
		options.Duration("lease", &o.lease, defaultLease, minLease, maxLease, time.Millisecond),
		options.Image(&o.image),
	}
}

// What a server logs that crashes, and one that cannot read what it has on disk. A replica's
// short read of what its primary sends is ordinary, and neither.
var (
	crash   = regexp.MustCompile(`=== REDIS BUG REPORT START|crashed by signal: |Guru Meditation: `)
	refusal = regexp.MustCompile(`Bad file format reading the append only file|Terminating server after rdb file reading failure`)
)

// promoted is what a server logs that a Sentinel makes the primary.
var promoted = regexp.MustCompile(`MASTER MODE enabled`)

// Target returns the target. Its World is nil.
func Target(options Options) harness.Target {
	s := &system{options: options}
	// No option changes what clients may see. Two primaries at once are enough for all of
	// these, and no option excludes them. A phantom read is not among them: what a server
	// refused it never does, and nothing is made up.
	expect, forbidden := anomaly.OfLoss(), []*regexp.Regexp{crash, refusal}
	if options.appendFsync != "" {
		// Of what was not synced, a torn power loss may leave the end and not the middle, and a
		// server refuses such a file, as its documentation says, also if nothing is missing that was
		// acknowledged. One that only lacks its end it reads. A server that refuses its file ends,
		// and that is admitted after a power loss only.
		expect, forbidden = anomaly.OfNoSync(), []*regexp.Regexp{crash}
	}
	// No option bounds the loss in a cluster of any size: MinReplicas would have to make a majority.
	claim := history.Claim{CAP: "AP", Expect: expect}
	if !options.replicaReads {
		claim.Guarantees = []string{history.LinearizableWhenHealthy}
	}
	return harness.Target{
		Name:        "redis",
		Options:     options.String(),
		Claim:       claim,
		LogPatterns: forbidden,
		Elected:     promoted,
		Ports:       []string{serverPort, sentinelPort},
		Program:     s.program,
		Ready:       s.ready,
		Open:        s.servers().Open,
		Leader:      s.leader,
		Join:        s.join,
		Leave:       s.leave,
		Members:     s.members,
	}
}

// A system is what a Target's functions share.
type system struct {
	options Options
	// announced maps the public addresses of servers and sentinels, by which they know
	// each other, to the nodes' names. Program fills it in before a node starts.
	announced sync.Map
}

func (s *system) times() times {
	if s.options.defaultTimes {
		return defaultTimes
	}
	return tunedTimes
}

func (s *system) servers() Servers {
	return Servers{
		Address: func(c cluster.Cluster, node cluster.Node) string { return c.PortAddress(node, serverPort) },
		NodeAt:  s.nodeAt, Silence: s.times().silence,
		replicaReads: s.options.replicaReads, wait: s.options.wait, Lease: s.options.lease,
	}
}

func (s *system) nodeAt(host, port string) (cluster.Node, error) {
	address := net.JoinHostPort(host, port)
	if node, known := s.announced.Load(address); known {
		return node.(cluster.Node), nil
	}
	return "", fmt.Errorf("%s is not the address of any node", address)
}

func (s *system) program(place cluster.Place) cluster.Program {
	for node, ports := range place.Public {
		s.announced.Store(ports[serverPort], node)
		s.announced.Store(ports[sentinelPort], node)
	}
	return cluster.Program{Path: "sh", Args: s.arguments(place), Container: images.Container(image, s.options.image)}
}
