package agent

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Lacks are the faults that a world cannot inject, and why, as its agents have said. They may be used
// concurrently.
type Lacks struct {
	mu    sync.Mutex
	known map[cluster.Fault]error // nil of those that it can
}

// NewLacks returns what is known before any agent was asked.
func NewLacks(known map[cluster.Fault]error) *Lacks {
	return &Lacks{known: maps.Clone(known)}
}

// Learn notes why faults cannot be injected; those that can have no error.
func (l *Lacks) Learn(lacks map[cluster.Fault]error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.Copy(l.known, lacks)
}

// Of returns why the world cannot inject a fault. If that is not known, it builds a cluster of one idle
// node, whose agent tells. Who asks about all faults is not to wait each time for an error that lasts.
func (l *Lacks) Of(ctx context.Context, world cluster.World, fault cluster.Fault, idle cluster.Program, lasts func(error) bool) error {
	if !slices.Contains(worlds.Faults, fault) {
		return fmt.Errorf("the %s world does not support the fault %q", world.Name(), fault)
	}
	l.mu.Lock()
	lack, known := l.known[fault]
	l.mu.Unlock()
	if known {
		return lack
	}
	err := explore(ctx, world, idle)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil && lasts(err) {
		for _, fault := range worlds.Faults {
			l.known[fault] = err
		}
	}
	return cmp.Or(err, l.known[fault])
}

func explore(ctx context.Context, world cluster.World, idle cluster.Program) error {
	logs, err := claimed.Temp("", "rashomon-look-")
	if err != nil {
		return err
	}
	defer logs.Remove()
	program := func(cluster.Place) cluster.Program { return idle }
	c, err := world.Build(ctx, cluster.Spec{Nodes: cluster.Names(1), Program: program, Faults: worlds.Faults, Logs: logs.Path})
	if err != nil {
		return err
	}
	return c.Close()
}
