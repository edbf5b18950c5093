// Package targets lists the built-in systems, one folder a system.
package targets

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/targets/async"
	"github.com/rashomon-io/rashomon/targets/etcd"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/mariadb"
	"github.com/rashomon-io/rashomon/targets/nats"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/postgres"
	"github.com/rashomon-io/rashomon/targets/rabbitmq"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/targets/raftredis"
	"github.com/rashomon-io/rashomon/targets/redis"
	"github.com/rashomon-io/rashomon/targets/threepc"
	"github.com/rashomon-io/rashomon/targets/twopc"
	"github.com/rashomon-io/rashomon/targets/zookeeper"
)

// All are the built-in systems, in the order of lists and comparisons.
var All = []harness.System{
	{
		Name: "raft", About: "key-value store built on hashicorp/raft, with its log and snapshots on disk",
		ComparedIn: []string{"process", "docker", "sim"},
		Options:    raft.Choices,
		Target:     parsed(raft.ParseOptions, raft.Target),
		Node:       raft.Node,
	},
	{
		Name: "async", About: "primary with asynchronous replicas and automatic failover, like Redis with Sentinel",
		ComparedIn: []string{"process", "sim"},
		Target:     without(async.Target), Node: async.Node,
	},
	{
		Name: "lww", About: "leaderless last-writer-wins store with anti-entropy",
		ComparedIn: []string{"process", "sim"},
		Target:     without(lww.Target), Node: lww.Node,
	},
	{
		Name: "paxos", About: "key-value store that runs Paxos for each operation (CASPaxos)",
		Options: paxos.Choices,
		Target:  parsed(paxos.ParseOptions, paxos.Target),
		Node:    paxos.Node,
	},
	{
		Name: "redis", About: "Redis 7 with a Sentinel on each node",
		Options: redis.Choices, Needs: "the image redis:7 (rashomon images), or redis-server and redis-cli in PATH",
		ComparedIn: []string{"docker"},
		Target:     parsed(redis.ParseOptions, redis.Target),
	},
	{
		Name: "raft-redis", About: "Redis-compatible server built on hashicorp/raft and an LSM tree",
		Options: raftredis.Choices,
		Target:  parsed(raftredis.ParseOptions, raftredis.Target),
		Node:    raftredis.Node,
	},
	{
		Name: "etcd", About: "etcd, tested through its official Go client",
		Options: etcd.Choices, Needs: "the image quay.io/coreos/etcd:v3.5.21 (rashomon images), or etcd in PATH",
		ComparedIn: []string{"docker"},
		Target:     parsed(etcd.ParseOptions, etcd.Target),
	},
	{
		Name: "zookeeper", About: "Apache ZooKeeper",
		Options: zookeeper.Choices, Needs: "the image zookeeper:3.8 (rashomon images), or a Java runtime and Debian's libzookeeper-java",
		ComparedIn: []string{"docker"},
		Target:     parsed(zookeeper.ParseOptions, zookeeper.Target),
	},
	{
		Name: "nats", About: "NATS JetStream with replicated streams and key-value buckets",
		Options: nats.Choices, Needs: "the image nats:VERSION, or Go and access to a module proxy",
		Target: parsed(nats.ParseOptions, nats.Target),
	},
	{
		Name: "rabbitmq", About: "RabbitMQ with mirrored queues or quorum queues",
		Options: rabbitmq.Choices, Needs: "the image rabbitmq:3.10 (rashomon images), or Debian's rabbitmq-server",
		Target: parsed(rabbitmq.ParseOptions, rabbitmq.Target),
	},
	{
		Name: "postgres", About: "PostgreSQL 15 with a primary and standbys",
		Options: postgres.Choices, Needs: "a Docker engine and the image postgres:15 (rashomon images)",
		Target: parsed(postgres.ParseOptions, postgres.Target),
	},
	{
		Name: "mariadb", About: "MariaDB 10.11 with a primary and replicas, or with Galera",
		Options: mariadb.Choices, Needs: "a Docker engine and the image mariadb:10.11 (rashomon images)",
		Target: parsed(mariadb.ParseOptions, mariadb.Target),
	},
	{
		Name: "2pc", About: "sharded store with two-phase commit",
		Options: twopc.Choices,
		Target:  parsed(twopc.ParseOptions, twopc.Target),
		Node:    twopc.Node,
	},
	{
		Name: "3pc", About: "sharded store with three-phase commit and Skeen's termination protocol",
		Options: threepc.Choices,
		Target:  parsed(threepc.ParseOptions, threepc.Target),
		Node:    threepc.Node,
	},
}

// parsed has a target made of the options that a text says.
func parsed[O any](parse func(string) (O, error), target func(O) harness.Target) func(string) (harness.Target, error) {
	return func(text string) (harness.Target, error) {
		options, err := parse(text)
		return target(options), err
	}
}

func without(target func() harness.Target) func(string) (harness.Target, error) {
	return func(string) (harness.Target, error) { return target(), nil }
}

// Parse returns the built-in target that NAME or NAME:OPTIONS means, such as
// "raft:reads=local", in the process world.
func Parse(text string) (harness.Target, error) {
	target, err := harness.ParseTarget(All, text)
	target.World = process.World()
	return target, err
}

// Main runs a built-in node, or what a world needs beside it, and exits, if the
// command line asks for that: worlds start this very binary again. Call it first
// thing in TestMain of tests that try built-in targets.
func Main() {
	docker.Main()
	kubernetes.Main()
	harness.NodeMain(All)
}
