//go:build !rashomon_slim || rashomon_nats

package main

import "github.com/rashomon-io/rashomon/targets/nats"

func init() {
	add("nats", nats.Choices, nats.ParseOptions, nats.Target, nil)
}
