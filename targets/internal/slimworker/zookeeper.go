//go:build !rashomon_slim || rashomon_zookeeper

package main

import "github.com/rashomon-io/rashomon/targets/zookeeper"

func init() {
	add("zookeeper", zookeeper.Choices, zookeeper.ParseOptions, zookeeper.Target, nil)
}
