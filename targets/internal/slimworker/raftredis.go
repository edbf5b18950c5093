//go:build !rashomon_slim || rashomon_raftredis

package main

import "github.com/rashomon-io/rashomon/targets/raftredis"

func init() {
	add("raft-redis", raftredis.Choices, raftredis.ParseOptions, raftredis.Target, raftredis.Node)
}
