//go:build amd64 || arm64

package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// simulateInit runs n1 with an init command, and returns its log.
func simulateInit(t *testing.T, command string, act func(context.Context, *simulation) error) (log string, err error) {
	t.Helper()
	wantProcesses(t)
	dir := t.TempDir()
	spec := cluster.Spec{Nodes: cluster.Names(1), Logs: dir, Program: func(cluster.Place) cluster.Program {
		return cluster.Program{Package: goProgram, Args: []string{"formatted"}, Init: cluster.Init{Args: []string{command}, Files: map[string][]byte{"state": []byte("0")}}}
	}}
	must(t, World().Live(t.Context(), 1, dir, func(ctx context.Context, _ string, _ func(func())) { err = programTest{act: act}.simulate(ctx, spec) }))
	text, _ := os.ReadFile(filepath.Join(dir, "n1", "stderr.log"))
	return string(text), err
}

func TestInitRunsOnceForEachEmptyDisk(t *testing.T) {
	const fresh, used = `found "0" "0"`, `found "" "0"`
	act := restart(cluster.Unsynced, cluster.Unharmed, cluster.RolledBack, cluster.Saved, cluster.RolledBack)
	log, err := simulateInit(t, "format", act)
	must(t, err)
	programRun{logs: map[cluster.Node]string{"n1": log}}.wantLog(t, "formatted with", fresh, fresh, used, "formatted with", fresh, used, used)
	if again, _ := simulateInit(t, "format", act); again != log || strings.Count(log, "formatted with") != 2 {
		t.Errorf("got the logs\n%s\nand\n%s", log, again)
	}
}

func TestAgedDisksAreInitialized(t *testing.T) {
	saved := t.TempDir()
	log, err := simulateInit(t, "format", func(ctx context.Context, s *simulation) error {
		return errors.Join(s.SaveDisks(saved), s.Kill(ctx, "n1"), s.HarmDisk(ctx, "n1", cluster.RolledBack), s.LoadDisks(saved), s.Start(ctx, "n1"))
	})
	if err != nil || strings.Count(log, "formatted with") != 1 || !strings.Contains(log, `found "" "0"`) {
		t.Errorf("got %v and the log\n%s", err, log)
	}
}

func TestInitFails(t *testing.T) {
	for command, want := range map[string]string{"exit": "ended with exit status 3", "durable": "did not finish within 1m0s"} {
		if _, err := simulateInit(t, command, nil); !strings.Contains(fmt.Sprint(err), "its init command "+want) {
			t.Errorf("%s: got %v, want %q", command, err, want)
		}
	}
}

func TestMainHasInitFiles(t *testing.T) {
	wantProcesses(t)
	var found []string
	main := func(at cluster.Place) error {
		state, err := os.ReadFile(filepath.Join(at.Data, "state"))
		found = append(found, string(state))
		if err := errors.Join(err, os.WriteFile(filepath.Join(at.Data, "state"), []byte("1"), 0o600)); err != nil {
			return err
		}
		select {}
	}
	spec := cluster.Spec{Nodes: cluster.Names(1), Logs: t.TempDir(), Program: func(cluster.Place) cluster.Program {
		return cluster.Program{Main: main, Init: cluster.Init{Files: map[string][]byte{"state": []byte("0")}}}
	}}
	var err error
	must(t, World().Live(t.Context(), 1, spec.Logs, func(ctx context.Context, _ string, _ func(func())) {
		err = programTest{act: restart(cluster.Unsynced, cluster.Unharmed)}.simulate(ctx, spec)
	}))
	if got := strings.Join(found, " "); err != nil || got != "0 0 1" {
		t.Errorf("the node found %q, and the error is %v", got, err)
	}
}
