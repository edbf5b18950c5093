package store

import (
	"context"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

// A hooked client calls a function before each write.
type hooked struct {
	client
	hook func()
}

func (c hooked) Write(ctx context.Context, key string, value int64) error {
	c.hook()
	return c.client.Write(ctx, key, value)
}

// TestAction uses its testing.T during a trial. ACTION says how, and PLACE says where.
func TestAction(t *testing.T) {
	t.Log("before the call")
	var seen atomic.Bool
	t.Cleanup(func() {
		if seen.Load() {
			t.Error("the message")
		}
	})
	racy := 0
	action := map[string]func(){
		"log":     func() { t.Log("the message\nand its second line") },
		"error":   func() { t.Error("the message") },
		"fatal":   func() { t.Fatal("the message") },
		"skip":    func() { t.Skip("the message") },
		"cleanup": func() { seen.Store(true) },
		"race":    func() { go func() { racy++ }() },
	}[os.Getenv("ACTION")]
	plain := target(*bug)
	trial := harness.Trial{Target: plain, Nodes: 1, Seed: 1, Duration: 3 * time.Second}
	switch os.Getenv("PLACE") {
	case "prepare":
		trial.Target.Prepare = func(context.Context, cluster.Cluster) error {
			action()
			return nil
		}
	case "node":
		trial.World = process.World()
		trial.Target.Program = func(cluster.Place) cluster.Program {
			return cluster.Program{Run: func(ctx context.Context, env cluster.Env) error {
				time.AfterFunc(500*time.Millisecond, action)
				return serve(ctx, env, "")
			}}
		}
	default:
		trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			opened, err := plain.Open(ctx, c, node)
			return hooked{opened.(client), action}, err
		}
	}
	hunt.Check(t, trial, hunt.Options{Seeds: 2, Shrink: -1})
}

// TestEndless does not end by itself.
func TestEndless(t *testing.T) {
	hunt.Check(t, harness.Trial{Target: target("forget"), Nodes: 1, Seed: 1}, hunt.Options{For: time.Hour, KeepGoing: true})
}

// TestKnown accepts the finding in KNOWN.
func TestKnown(t *testing.T) {
	system := target(*bug)
	if finding := os.Getenv("KNOWN"); finding != "" {
		system.Claim.Known = map[string]string{finding: "a reason"}
	}
	hunt.Check(t, harness.Trial{Target: system, Nodes: 1, Seed: 1}, hunt.Options{Seeds: 24, Shrink: -1})
}
