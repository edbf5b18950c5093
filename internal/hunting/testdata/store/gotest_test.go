package store

import (
	"bytes"
	"context"
	"net"
	"os"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/rashomontest"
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
	rashomontest.Hunt(t, trial, rashomontest.HuntOptions{Seeds: 2, Shrink: -1})
}

// TestLateChecks has checks that can pass only in a process that runs the whole test and no trial.
func TestLateChecks(t *testing.T) {
	published := false
	switch os.Getenv("CHECK") {
	case "mock":
		t.Cleanup(func() {
			if !published {
				t.Error("missing call")
			}
		})
	case "leaks":
		defer func() {
			stacks := make([]byte, 1<<20)
			if stacks = stacks[:runtime.Stack(stacks, true)]; bytes.Contains(stacks, []byte("internal/worker/pool.")) {
				t.Errorf("found unexpected goroutines:\n%s", stacks)
			}
		}()
	}
	rashomontest.Hunt(t, harness.Trial{Target: target(""), Nodes: 1, Seed: 1, Duration: 3 * time.Second}, rashomontest.HuntOptions{Seeds: 2})
	published = true
}

// A library has a Delete that knows nothing of its users' keys.
type library struct{}

func (library) Delete(context.Context, string) error { return nil }

// An inheriting client does not mean to offer that.
type inheriting struct {
	library
	own client
}

func (c inheriting) Read(ctx context.Context, key string) (int64, bool, error) {
	return c.own.Read(ctx, key)
}
func (c inheriting) Write(ctx context.Context, key string, value int64) error {
	return c.own.Write(ctx, key, value)
}
func (c inheriting) Close() error { return c.own.Close() }

// A declaring client does.
type declaring struct{ inheriting }

func (declaring) Delete(context.Context, string) error { return nil }

func unconnected(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
	unused, _ := net.Pipe()
	return client{unused}, nil
}

// TestDelete has a Delete that does nothing. DELETE says how the trial comes by it, and OFFLINE lets clients open
// without a cluster.
func TestDelete(t *testing.T) {
	plain := target("")
	trial := harness.Trial{Target: plain, Nodes: 1, Seed: 1, Duration: 3 * time.Second}
	trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		open := plain.Open
		if os.Getenv("OFFLINE") != "" && c.ClientAddress(node, "") == "127.0.0.1:1" {
			open = unconnected
		}
		opened, err := open(ctx, c, node)
		if err != nil {
			return nil, err
		}
		if os.Getenv("DELETE") == "declared" {
			return declaring{inheriting{own: opened.(client)}}, nil
		}
		return inheriting{own: opened.(client)}, nil
	}
	if os.Getenv("DELETE") == "requested" {
		trial.Deletes = 25
	}
	rashomontest.Hunt(t, trial, rashomontest.HuntOptions{Seeds: 2, Shrink: -1})
}

// TestEndless does not end by itself.
func TestEndless(t *testing.T) {
	rashomontest.Hunt(t, harness.Trial{Target: target("forget"), Nodes: 1, Seed: 1}, rashomontest.HuntOptions{For: time.Hour, KeepGoing: true})
}

// TestKnown accepts the finding in KNOWN.
func TestKnown(t *testing.T) {
	system := target(*bug)
	if finding := os.Getenv("KNOWN"); finding != "" {
		system.Claim.Known = map[string]string{finding: "a reason"}
	}
	rashomontest.Hunt(t, harness.Trial{Target: system, Nodes: 1, Seed: 1}, rashomontest.HuntOptions{Seeds: 24, Shrink: -1})
}
