//go:build !rashomon_slim || rashomon_protocols

package main

import (
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/targets/async"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/targets/threepc"
	"github.com/rashomon-io/rashomon/targets/twopc"
)

func init() {
	add("raft", raft.Choices, raft.ParseOptions, raft.Target, raft.Node)
	add("paxos", paxos.Choices, paxos.ParseOptions, paxos.Target, paxos.Node)
	add("2pc", twopc.Choices, twopc.ParseOptions, twopc.Target, twopc.Node)
	add("3pc", threepc.Choices, threepc.ParseOptions, threepc.Target, threepc.Node)
	addWithoutOptions("async", async.Target, async.Node)
	addWithoutOptions("lww", lww.Target, lww.Node)
}

func addWithoutOptions(name string, build func() harness.Target, node func([]string) error) {
	systems = append(systems, harness.System{Name: name, Node: node, Target: func(string) (harness.Target, error) { return build(), nil }})
}
