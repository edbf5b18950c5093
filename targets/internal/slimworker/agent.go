//go:build !rashomon_slim || rashomon_agent

package main

import "github.com/rashomon-io/rashomon/harness/cluster/internal/agent"

func init() { serveAgent = func() { agent.Serve(nil) } }
