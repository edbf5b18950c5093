package project

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

var store = rashomontest.System{
	Package: "./server", NoFailover: true, Nodes: 1, Workload: "register", Faults: "powerloss:all:unsynced:for=50ms:every=2s",
	Timeouts: rashomontest.Timeouts{Settle: 500 * time.Millisecond},
	Args:     func(n rashomontest.Node) []string { return []string{n.Listen, n.Data} },
	Dial: func(_ context.Context, address string) (rashomontest.Client, error) {
		return client{&http.Client{Transport: new(http.Transport)}, address}, nil
	},
}

func TestRun(t *testing.T)  { rashomontest.Run(t, store) }
func TestHunt(t *testing.T) { rashomontest.Hunt(t, store) }

// The claim allows the loss, so only the assertion shows it.
func TestPlay(t *testing.T) {
	system := store
	system.Workload, system.Faults, system.Allow = "", "", []string{"stale read", "lost commit"}
	rashomontest.Play(t, system, func(s *rashomontest.Scenario) {
		s.Await("a write", func() error { return s.Write("n1", "x", 1) })
		s.Inject("powerloss:n1:unsynced")
		s.Heal()
		var found bool
		s.Await("a read", func() (err error) { _, found, err = s.Read("n1", "x"); return err })
		if !found {
			s.Error("x is gone")
		}
	})
}

func TestCompare(t *testing.T) { rashomontest.Compare(t, store, store) }

func TestTrial(t *testing.T) {
	target, err := store.Target()
	if err != nil {
		t.Fatal(err)
	}
	faults, err := nemesis.Parse(store.Faults, 0)
	if err != nil {
		t.Fatal(err)
	}
	trial := harness.Trial{Target: target, Workload: workloads.Register{}, World: sim.World(), Seed: 1, Duration: 5 * time.Second, Nemesis: faults}
	rashomontest.Run(t, trial)
}

type client struct {
	*http.Client
	address string
}

func (c client) post(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, "POST", "http://"+c.address+"/"+path, nil)
	if err != nil {
		return nil, err
	}
	response, err := c.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func (c client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	body, err := c.post(ctx, key)
	if err == nil && len(body) > 0 {
		_, err = fmt.Sscan(string(body), &value)
	}
	return value, len(body) > 0, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.post(ctx, fmt.Sprint(key, "?", value))
	return err
}

func (c client) Close() error {
	c.CloseIdleConnections()
	return nil
}
