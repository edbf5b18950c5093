package verdicts

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A neglect is what a journalStore leaves out.
type neglect int

const (
	neglectsNothing neglect = iota
	neglectsSyncs
	neglectsWrites
	neglectsDeletes
)

// A journalStore is a single node that appends each update to a file. Clients call it directly.
type journalStore struct {
	neglect neglect

	mu      sync.Mutex
	process process
	values  map[string]int64
}

func (s *journalStore) runNode(ctx context.Context, env cluster.Env) error {
	journal, err := env.Disk.Open("journal", os.O_RDWR|os.O_CREATE|os.O_APPEND)
	if err != nil {
		return err
	}
	text, err := io.ReadAll(journal)
	if err != nil {
		return err
	}
	values := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) == 3 && fields[2] == "end" { // A power loss may have torn it.
			values[fields[0]], _ = strconv.ParseInt(fields[1], 10, 64) // A delete has the value 0.
		}
	}
	if s.neglect != neglectsSyncs {
		if err := journal.Sync(); err != nil { // A kill may have come before a sync.
			return err
		}
	}
	if err := env.Disk.Sync(); err != nil {
		return err
	}
	s.mu.Lock()
	s.process, s.values = process{ctx, journal}, values
	s.mu.Unlock()
	for sleep(ctx, 100*time.Millisecond) == nil {
		env.Now() // so that clock faults reach the node
	}
	return nil
}

// journalClient takes turns through a channel, because virtual time stands still while a goroutine waits for a mutex.
type journalClient struct {
	*journalStore
	turn chan struct{}
}

func (c journalClient) do(ctx context.Context, act func(journal cluster.File, values map[string]int64) error) error {
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return harness.Definite(ctx.Err())
	}
	c.mu.Lock()
	running, values := c.process, c.values
	c.mu.Unlock()
	if running.ctx == nil || running.ctx.Err() != nil {
		return harness.Definite(errUnavailable)
	}
	if err := act(running.journal, values); err != nil {
		return err
	}
	return running.ctx.Err()
}

func (c journalClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	err = c.do(ctx, func(_ cluster.File, values map[string]int64) error {
		value = values[key]
		return nil
	})
	return value, value != 0, err
}

func (c journalClient) Write(ctx context.Context, key string, value int64) error {
	return c.do(ctx, func(journal cluster.File, values map[string]int64) error {
		values[key] = value
		if c.neglect == neglectsWrites {
			return nil
		}
		if _, err := fmt.Fprintf(journal, "\n%s %d end\n", key, value); err != nil || c.neglect == neglectsSyncs {
			return err
		}
		return journal.Sync()
	})
}

func (c journalClient) Delete(ctx context.Context, key string) error {
	if c.neglect == neglectsDeletes {
		return c.do(ctx, func(cluster.File, map[string]int64) error { return nil })
	}
	return c.Write(ctx, key, 0)
}

func (journalClient) Close() error { return nil }

// Each cell is a trial with the default faults, whose failure must name the claim under which it passes.
func TestDefaultDurability(t *testing.T) {
	testtier.Full(t, "runs several simulated trials")
	for name, c := range map[string]struct {
		neglect  neglect
		survives history.Survival
		faults   string
		fails    bool
		advises  history.Survival
	}{
		"correct":                  {},
		"no syncs":                 {neglect: neglectsSyncs, fails: true, advises: history.SurvivesKill},
		"no syncs, declared":       {neglect: neglectsSyncs, survives: history.SurvivesKill},
		"no syncs, claims ext4":    {neglect: neglectsSyncs, survives: history.SurvivesPowerLossOnExt4, fails: true, advises: history.SurvivesKill},
		"no syncs, fault is named": {neglect: neglectsSyncs, survives: history.SurvivesKill, faults: "powerloss", fails: true},
		"in memory":                {neglect: neglectsWrites, fails: true, advises: history.SurvivesNothing},
		"in memory, declared":      {neglect: neglectsWrites, survives: history.SurvivesNothing},
		"in memory, claims a kill": {neglect: neglectsWrites, survives: history.SurvivesKill, fails: true, advises: history.SurvivesNothing},
		"ignores deletes":          {neglect: neglectsDeletes, survives: history.SurvivesNothing, fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			faults, err := nemesis.Parse(cmp.Or(c.faults, requested.Default), 0)
			if err != nil {
				t.Fatal(err)
			}
			s := &journalStore{neglect: c.neglect}
			turn := sync.OnceValue(func() chan struct{} { return make(chan struct{}, 1) }) // inside the simulation
			target := harness.Target{
				Name: "journal", Claim: history.Claim{Survives: c.survives}, NoFailover: true,
				Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: s.runNode} },
				Ready: func(ctx context.Context, _ cluster.Cluster) error {
					_, _, err := journalClient{s, turn()}.Read(ctx, "ready")
					return err
				},
				Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
					return journalClient{s, turn()}, nil
				},
			}
			run, result, err := harness.Run(t.Context(), harness.Trial{
				Target: target, World: sim.World(), Workload: workloads.Register{}, Nemesis: faults,
				Nodes: 1, Rate: 50, Duration: 8 * time.Second, Seed: 1, Dir: t.ArtifactDir(),
			})
			if err != nil {
				t.Fatal(err)
			}
			want := checker.AsClaimed
			if c.fails {
				want = checker.NotAsClaimed
			}
			var advised string
			if len(result.Violations) > 0 {
				_, advised, _ = strings.Cut(result.Violations[0].Sentence, `Survives: "`)
				advised, _, _ = strings.Cut(advised, `"`)
			}
			if result.AsClaimed != want || advised != string(c.advises) {
				t.Errorf("want %s and the advice %q, got\n%s", want, c.advises, harness.Summary(run, result))
			}
		})
	}
}
