package sim

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestLaunchedProgramsUseTheNodesOwnPorts(t *testing.T) {
	guest := compile(t, "testdata/traced.c")
	spec := cluster.Spec{
		Nodes: cluster.Names(1), Logs: t.TempDir(), Faults: []cluster.Fault{cluster.ClientFault},
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Path: guest, Args: []string{"serve"}, Env: []string{"NODE=n1"}}
		},
	}
	test := programTest{act: func(ctx context.Context, s *simulation) error {
		links := []cluster.Link{{From: cluster.Clients, To: "n1"}, {From: "n1", To: cluster.Clients}}
		if err := s.SetLinks(ctx, links, cluster.Condition{Cut: cluster.Reset}); err != nil {
			return err
		}
		for given, connects := range map[string]bool{s.Address("n1"): true, s.ClientAddress("n1", ""): false} {
			address, direct := s.LaunchedAddress(given)
			client := cluster.Program{Path: "bash", Args: []string{"-c", "</dev/tcp/" + strings.Replace(address, ":", "/", 1)}}
			_, wait, err := s.Launch(client, "", direct, nil, io.Discard, io.Discard)
			if err != nil {
				return err
			}
			if err := wait(); address != "127.0.0.1:7000" || (err == nil) != connects {
				t.Errorf("%s becomes %s, and connecting during a cut gives %v", given, address, err)
			}
		}
		return nil
	}}
	var err error
	must(t, World().Live(t.Context(), 1, spec.Logs, func(ctx context.Context, _ string, _ func(func())) { err = test.simulate(ctx, spec) }))
	must(t, err)
}
