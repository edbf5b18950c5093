// Package store is a user's test of a one-node register store. The tests of package hunt run it.
// STORE_BUG or -bug selects a planted bug.
package store

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
)

var bug = flag.String("bug", os.Getenv("STORE_BUG"), "the planted bug")
var duration = flag.Duration("duration", 3*time.Second, "how long TestProcesses injects faults")

func TestStore(t *testing.T) {
	fmt.Println("output before the hunt must not disturb the workers")
	t.Run("one node (default)", func(t *testing.T) {
		first := rashomontest.Hunt(t, harness.Trial{Target: target(""), Nodes: 1, Seed: 1}, rashomontest.HuntOptions{Seeds: 2})
		if first.Trials != 2 {
			t.Fatalf("the first hunt ran %d trials", first.Trials)
		}
		rashomontest.Hunt(t, harness.Trial{Target: target(*bug), Nodes: 1, Seed: 1}, rashomontest.HuntOptions{Seeds: 20, Shrink: 2 * time.Second})
	})
}

func TestExplained(t *testing.T) {
	rashomontest.Hunt(t, harness.Trial{Target: target(*bug), Nodes: 1, Seed: 1}, rashomontest.HuntOptions{Seeds: 20, Shrink: -1, Explain: time.Second})
}

func TestProcesses(t *testing.T) {
	rashomontest.Hunt(t, harness.Trial{
		Target: target(*bug), World: process.World(), Nodes: 1, Seed: 1, Nemesis: nemesis.Kills(), Duration: *duration,
	}, rashomontest.HuntOptions{Seeds: 1})
}

func target(bug string) harness.Target {
	open := func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		conn, err := c.Dial(ctx, c.Address(node))
		return client{conn}, err
	}
	return harness.Target{
		Name: "store", Lacks: []history.Kind{history.CompareAndSet}, Open: open,
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Run: func(ctx context.Context, env cluster.Env) error { return serve(ctx, env, bug) }}
		},
		Ready: func(ctx context.Context, c cluster.Cluster) error {
			opened, err := open(ctx, c, "n1")
			if err != nil {
				return err
			}
			defer opened.Close()
			_, _, err = opened.(client).Read(ctx, "any")
			return err
		},
	}
}

// serve answers "KEY 0" with the key's value, and "KEY VALUE" after it has stored the value.
func serve(ctx context.Context, env cluster.Env, bug string) error {
	file, err := env.Disk.Open("log", os.O_CREATE|os.O_RDWR)
	if err != nil {
		return err
	}
	defer file.Close()
	stored, err := io.ReadAll(file)
	if err := errors.Join(err, file.Sync(), env.Disk.Sync()); err != nil {
		return err
	}
	if bug == "panic" && len(stored) > 0 {
		panic("cannot recover from a log")
	}
	values := map[string]string{}
	for line := range strings.Lines(string(stored)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[2] == "end" && bug != "forget" {
			values[fields[0]] = fields[1]
		}
	}
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	turn := make(chan struct{}, 1) // a mutex would keep virtual time from passing without the patched runtime
	apply := func(key, value string) (string, error) {
		turn <- struct{}{}
		defer func() { <-turn }()
		if value == "?" {
			return values[key], nil
		}
		if bug == "drop" && strings.HasSuffix(value, "77") {
			return value, nil
		}
		_, err := fmt.Fprintf(file, "\n%s %s end\n", key, value)
		if err == nil && bug != "nosync" {
			err = file.Sync()
		}
		values[key] = value
		return value, err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		go func() {
			defer conn.Close()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				key, value, _ := strings.Cut(lines.Text(), " ")
				answer, err := apply(key, value)
				if err != nil {
					return
				}
				fmt.Fprintln(conn, answer)
			}
		}()
	}
}

type client struct{ net.Conn }

func (c client) ask(ctx context.Context, key string, value any) (string, error) {
	deadline, _ := ctx.Deadline()
	c.SetDeadline(deadline)
	if _, err := fmt.Fprintln(c.Conn, key, value); err != nil {
		return "", err
	}
	return bufio.NewReader(c.Conn).ReadString('\n')
}

func (c client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	answer, err := c.ask(ctx, key, "?")
	if err != nil || answer == "\n" {
		return 0, false, err
	}
	_, err = fmt.Sscan(answer, &value)
	return value, true, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.ask(ctx, key, value)
	return err
}

func (client) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, harness.Definite(io.ErrClosedPipe)
}
