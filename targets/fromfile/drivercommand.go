package fromfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/commands"
	nodelogs "github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// driverFields are what the templates of a driver's command are filled in from.
type driverFields struct {
	question
	Addresses map[cluster.Node]string // of all nodes that serve
	Seed      uint64
	Run       int
}

// driverFields returns the fields of a run, with addresses that work where its command runs.
func (s *system) driverFields(call drivers.Call) driverFields {
	at := func(node cluster.Node) question {
		q := s.question(call.Cluster, node)
		if s.Drivers.container() != "" {
			q.Address, q.Ports = q.place.Peers[node], q.place.Public[node]
		} else {
			q.Address, q.Ports = inside(q.network, q.Address, q.Ports)
		}
		return q
	}
	fields := driverFields{question: at(call.Node), Addresses: map[cluster.Node]string{}, Seed: call.Seed, Run: call.Number}
	for _, node := range call.Nodes {
		fields.Addresses[node] = at(node).Address
	}
	return fields
}

// driverCommand returns the function that runs a driver's command.
func (s *system) driverCommand(command []text) func(context.Context, drivers.Call) error {
	return func(ctx context.Context, call drivers.Call) error {
		fields := s.driverFields(call)
		words, err := fillArguments(command, fields)
		if err != nil {
			return drivers.NotStarted{Err: err}
		}
		s.sessionOf(call.Cluster).secrets.LearnCommand(words)
		if isBesideFile(words[0]) && s.Drivers.container() != "" {
			words[0] = path.Join(containedBin, words[0])
		} else if isBesideFile(words[0]) {
			words[0] = filepath.Join(fields.Dir, words[0])
		}
		all := xslices.Map(call.Nodes, func(node cluster.Node) string { return fields.Addresses[node] })
		env := append(call.Env(), "RASHOMON_ADDRESS="+fields.Address, "RASHOMON_ADDRESSES="+strings.Join(all, ","))
		return drivers.OfCommand(s.runAsDriver(ctx, call, commands.Command{Args: words, Env: env}))
	}
}

// runAsDriver runs a command where the drivers work, and kills what it leaves behind.
func (s *system) runAsDriver(ctx context.Context, call drivers.Call, command commands.Command) error {
	if container := s.Drivers.container(); container != "" {
		host, err := commands.HostOf(call.Cluster)
		if err != nil {
			return err
		}
		command.Dir = containedDir
		return host.RunIn(ctx, container, command, call.Output)
	}
	network := s.question(call.Cluster, call.Node).network
	var kill func()
	var wait func() error
	var err error
	if network.simulation != nil {
		program := cluster.Program{Path: command.Args[0], Args: command.Args[1:], Env: command.Env}
		kill, wait, err = network.simulation.Launch(program, "", network.direct, nil, call.Output, call.Output)
	} else {
		assertions := nodelogs.Rotator{File: nodelogs.NewAntithesisFile(call.Logs, call.Number)}
		defer assertions.Close()
		cmd := commandIn(call.Dir, command.Args, call.Output, call.Output)
		cmd.Env = slices.Concat(runenv.WithoutSecrets(cmd.Environ()), command.Env, []string{assertions.Start()})
		kill, wait, err = launch(cmd, network.namespace)
	}
	if err != nil {
		return err
	}
	defer kill()
	defer context.AfterFunc(ctx, kill)()
	if err := wait(); !errors.Is(err, exec.ErrWaitDelay) { // That one has succeeded, and left a process in the background.
		return err
	}
	return nil
}

// driverFile returns the function that reads a file in the drivers' working directory.
func (s *system) driverFile(name string) func(context.Context, drivers.Call) ([]byte, error) {
	return func(ctx context.Context, call drivers.Call) ([]byte, error) {
		if _, simulated := cluster.As[launcher](call.Cluster); !simulated && s.Drivers.container() == "" {
			return call.ReadFile(name)
		}
		var buffer historyBuffer
		call.Output = &buffer
		err := s.runAsDriver(ctx, call, commands.Command{Args: []string{"cat", "--", name}})
		switch {
		case len(buffer.content) > drivers.MaxHistory:
			return nil, drivers.ErrLargeHistory
		case err != nil:
			return nil, fmt.Errorf("%w: %.200s", err, bytes.TrimSpace(buffer.content))
		}
		return buffer.content, nil
	}
}

// A historyBuffer discards what follows once it has more than drivers.MaxHistory.
type historyBuffer struct{ content []byte }

func (b *historyBuffer) Write(text []byte) (int, error) {
	if len(b.content) <= drivers.MaxHistory {
		b.content = append(b.content, text...)
	}
	return len(text), nil
}
