package docker

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A node begins when a job has ended, whose files it shares, and a proxy when the node is healthy.
// They know each other by name, and a cut between nodes is none between these.
func TestCompanions(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	volume := cluster.Container{Volumes: map[string]string{"/shared": "results"}}
	logs := t.TempDir()
	c := built(t, cluster.Spec{
		Nodes: cluster.Names(2), Faults: []cluster.Fault{cluster.CutFault}, Logs: logs,
		Program: func(place cluster.Place) cluster.Program {
			program := echo(place)
			program.Args[3] += " front=front:7000"
			program.Container = volume
			program.Container.Files = map[string][]byte{"/shared/value": []byte("undone")} // until the job is done
			program.Container.Settings = cluster.Settings{
				User: "7:8", GroupAdd: []string{"9"}, WorkDir: "/shared", Ulimits: map[string][2]int64{"core": {1, 2}}, Tmpfs: map[string]string{"/memory": "mode=0"},
			}
			return program
		},
		Services: cluster.Services{
			Names: map[cluster.Node]string{"n1": "db1"},
			Hosts: map[string]cluster.Host{"n1": {Name: "own", Aliases: []string{"primary"}, Knows: []string{"outside:10.9.8.7"}}, "front": {Aliases: []string{"entry"}}},
			Companions: map[string]cluster.Program{
				"job":   {Args: []string{"job", "/shared/value", "0"}, Container: volume},
				"front": {Args: []string{"echo", "front", ":7000", ""}},
			},
			Checks: map[string]cluster.Check{
				"n1":    {Command: []string{binary, "check", "db1:7000"}, Patience: 5 * time.Minute},
				"front": {Command: []string{binary, "check", "db1:7000"}, Patience: 5 * time.Minute},
			},
			After: map[string]map[string]cluster.Stage{"n1": {"job": cluster.Completed}, "front": {"n1": cluster.Healthy}},
		},
		Lost: func(companion, how string) { t.Errorf("%s %s", companion, how) },
	})
	must(t, c.Start(t.Context(), "n1"))
	must(t, c.Start(t.Context(), "n2"))
	must(t, c.AwaitCompanions(t.Context()))
	expect(t, c, "n1", "cat value", "done")
	expect(t, c, "n1", "who", "7 8 [8 9] {1 2}")
	expect(t, c, "n1", "cat /memory/value", "open /memory/value: permission denied")
	for name, address := range map[string]string{"outside": "10.9.8.7", "primary": c.nodes["n1"].ip.String(), "entry": "."} {
		if said, err := request(c.Address("n1"), "host "+name, time.Minute); !strings.HasPrefix(said, "own [") || !strings.Contains(said, address) {
			t.Errorf("%s is %q, %v; want %s", name, said, err, address)
		}
	}
	links := []cluster.Link{{From: "n1", To: "n2"}, {From: "n2", To: "n1"}}
	must(t, c.SetLinks(t.Context(), links, cluster.Condition{Cut: cluster.Reset}))
	if said, err := request(c.Address("n1"), "ask n2", time.Minute); err != nil || strings.Contains(said, "pong") {
		t.Errorf("over a link that is cut: %q, %v", said, err)
	}
	expect(t, c, "n1", "ask front", "pong from front")
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
	expect(t, c, "n1", "cat value", "done")
	must(t, c.Close())
	if said, err := os.ReadFile(filepath.Join(logs, "front", "stdout.log")); !strings.Contains(string(said), "front serves\n") {
		t.Errorf("the companion's log: %q, %v", said, err)
	}
}

// Who fails is told once, with the reason, and nobody waits for it in vain.
func TestLostCompanions(t *testing.T) {
	testtier.Nightly(t, "tests a further way in which a container fails")
	for name, test := range map[string]struct {
		program []string
		stage   cluster.Stage
		want    string
	}{
		"ends":         {[]string{"job", "/value", "3"}, cluster.Completed, "exited: exit status 3"},
		"never serves": {[]string{"echo", "it", ":7000", ""}, cluster.Healthy, "is not healthy after 1ns: ["},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			lost := make(chan string, 10)
			services := cluster.Services{
				Companions: map[string]cluster.Program{"it": {Args: test.program}},
				After:      map[string]map[string]cluster.Stage{"n1": {"it": test.stage}},
			}
			if test.stage == cluster.Healthy {
				services.Checks = map[string]cluster.Check{"it": {Command: []string{binary, "check", "127.0.0.1:1"}, Patience: time.Nanosecond}}
			}
			c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Services: services, Lost: func(companion, how string) { lost <- companion + " " + how }})
			if err := c.Start(t.Context(), "n1"); err == nil || !strings.Contains(err.Error(), "cannot start n1: it "+test.want) {
				t.Errorf("the node that waits: %v", err)
			}
			must(t, c.Close())
			if len(lost) != 1 {
				t.Fatalf("told %d times", len(lost))
			}
			if said := <-lost; !strings.HasPrefix(said, "it "+test.want) {
				t.Errorf("told %q, want %q", said, test.want)
			}
		})
	}
}
