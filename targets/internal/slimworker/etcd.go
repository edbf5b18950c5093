//go:build !rashomon_slim || rashomon_etcd

package main

import "github.com/rashomon-io/rashomon/targets/etcd"

func init() {
	add("etcd", etcd.Choices, etcd.ParseOptions, etcd.Target, nil)
}
