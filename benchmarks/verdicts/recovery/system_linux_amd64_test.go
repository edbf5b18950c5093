package recovery

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// system describes a cell in Go, with a client or a function as its load.
func (c cell) system(service, world string) rashomontest.System {
	system := rashomontest.System{
		Command:    service,
		World:      worlds[world],
		Nodes:      len(c.nodes()),
		Guarantees: c.guarantees(),
		Args: func(n rashomontest.Node) []string {
			return c.arguments(c.verb(n.Name), n.Name, n.Listen, n.Data, n.Peers[0].Address)
		},
	}
	if world == "docker" {
		system.Command, system.Package = "", servicePackage
	}
	if len(c.stores) > 0 {
		system.Roles = []rashomontest.Role{
			{Name: "store", Nodes: len(c.stores), Dependency: true},
			{Name: "server", Nodes: len(c.servers), Serves: true},
		}
	}
	if len(c.workers) > 0 {
		system.Roles = append(system.Roles, rashomontest.Role{Name: "worker", Nodes: len(c.workers)})
	}
	if c.health {
		system.Roles[0].Health = ping
	}
	if c.hasClient() {
		system.Dial = func(_ context.Context, address string) (rashomontest.Client, error) {
			return registers{address}, nil
		}
		return system
	}
	system.Drivers = rashomontest.Drivers{
		Timeout:  runTimeout,
		Parallel: c.parallel(),
		Load: func(ctx context.Context, run rashomontest.DriverRun) error {
			return wire.Load(ctx, run.Address, run.Number, c.defect.lastRun)
		},
		Check: func(ctx context.Context, run rashomontest.DriverRun) error {
			return ping(ctx, run.Address)
		},
	}
	return system
}

func (c cell) hasClient() bool { return c.load == client || c.load == beside || c.load == steps }

// play uses every server, and then injects the cell's faults at their times. It asserts nothing afterwards.
func (c cell) play(s *scenario.Run) {
	for i, node := range c.servers {
		s.Await("the load", func() error { return wire.Load(s.Context(), s.Address(node), i, 0) })
		s.Await("a write", func() error { return s.Write(node, "x", int64(i)) })
	}
	began := time.Now()
	for _, f := range c.faults() {
		time.Sleep(f.at - time.Since(began))
		s.Inject(f.word)
		time.Sleep(f.lasts)
		s.Heal()
	}
}

func ping(ctx context.Context, address string) error { return wire.Require(ctx, address, "ping") }

type registers struct{ address string }

func (r registers) ask(ctx context.Context, format string, args ...any) (string, error) {
	answer, err := wire.Ask(ctx, r.address, fmt.Sprintf(format, args...))
	switch {
	case err != nil || wire.Proper(answer):
		return answer, err
	case answer == "fail":
		return "", rashomontest.Definite(errors.New("the node refused the request"))
	}
	return "", errors.New("the store did not answer")
}

func (r registers) Read(ctx context.Context, key string) (int64, bool, error) {
	answer, err := r.ask(ctx, "read %s", key)
	if err != nil || answer == "ok" {
		return 0, false, err
	}
	value, err := strconv.ParseInt(strings.TrimPrefix(answer, "ok "), 10, 64)
	return value, true, err
}

func (r registers) Write(ctx context.Context, key string, value int64) error {
	_, err := r.ask(ctx, "write %s %d", key, value)
	return err
}

func (r registers) CompareAndSet(ctx context.Context, key string, expected, value int64) (bool, error) {
	answer, err := r.ask(ctx, "cas %s %d %d", key, expected, value)
	return answer == "ok", err
}

func (registers) Close() error { return nil }
