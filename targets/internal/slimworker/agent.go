//go:build !rashomon_slim || rashomon_agent

package main

import "github.com/rashomon-io/rashomon/harness/cluster/docker/agent"

func init() { serveAgent = agent.Main }
