// Package targets lists the built-in systems, one folder a system. The command runs them by name:
//
//	rashomon run raft:reads=local
package targets

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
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
		Name: "raft", About: catalog.About("raft"),
		ComparedIn: []string{"process", "docker", "sim"},
		Options:    raft.Choices,
		Target:     parsed(raft.ParseOptions, raft.Target),
		Node:       raft.Node,
	},
	{
		Name: "async", About: catalog.About("async"),
		ComparedIn: []string{"process", "sim"},
		Target:     without(async.Target), Node: async.Node,
	},
	{
		Name: "lww", About: catalog.About("lww"),
		ComparedIn: []string{"process", "sim"},
		Target:     without(lww.Target), Node: lww.Node,
	},
	{
		Name: "paxos", About: catalog.About("paxos"),
		Options: paxos.Choices,
		Target:  parsed(paxos.ParseOptions, paxos.Target),
		Node:    paxos.Node,
	},
	{
		Name: "redis", About: catalog.About("redis"),
		Options: redis.Choices, Needs: "the image redis:7 (rashomon images), or redis-server and redis-cli in PATH",
		ComparedIn: []string{"docker"},
		Target:     parsed(redis.ParseOptions, redis.Target),
	},
	{
		Name: "raft-redis", About: catalog.About("raft-redis"),
		Options: raftredis.Choices,
		Target:  parsed(raftredis.ParseOptions, raftredis.Target),
		Node:    raftredis.Node,
	},
	{
		Name: "etcd", About: catalog.About("etcd"),
		Options: etcd.Choices, Needs: "the image quay.io/coreos/etcd:v3.5.21 (rashomon images), or etcd in PATH",
		ComparedIn: []string{"docker"},
		Target:     parsed(etcd.ParseOptions, etcd.Target),
	},
	{
		Name: "zookeeper", About: catalog.About("zookeeper"),
		Options: zookeeper.Choices, Needs: "the image zookeeper:3.8 (rashomon images), or a Java runtime and Debian's libzookeeper-java",
		ComparedIn: []string{"docker"},
		Target:     parsed(zookeeper.ParseOptions, zookeeper.Target),
	},
	{
		Name: "nats", About: catalog.About("nats"),
		Options: nats.Choices, Needs: "the image nats:VERSION, or Go and access to a module proxy",
		Target: parsed(nats.ParseOptions, nats.Target),
	},
	{
		Name: "rabbitmq", About: catalog.About("rabbitmq"),
		Options: rabbitmq.Choices, Needs: "the image rabbitmq:3.10 (rashomon images), or Debian's rabbitmq-server",
		Target: parsed(rabbitmq.ParseOptions, rabbitmq.Target),
	},
	{
		Name: "postgres", About: catalog.About("postgres"),
		Options: postgres.Choices, Needs: "a Docker engine and the image postgres:15 (rashomon images)",
		Target: parsed(postgres.ParseOptions, postgres.Target),
	},
	{
		Name: "mariadb", About: catalog.About("mariadb"),
		Options: mariadb.Choices, Needs: "a Docker engine and the image mariadb:10.11 (rashomon images)",
		Target: parsed(mariadb.ParseOptions, mariadb.Target),
	},
	{
		Name: "2pc", About: catalog.About("2pc"),
		Options: twopc.Choices,
		Target:  parsed(twopc.ParseOptions, twopc.Target),
		Node:    twopc.Node,
	},
	{
		Name: "3pc", About: catalog.About("3pc"),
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
