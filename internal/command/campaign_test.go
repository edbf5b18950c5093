package command

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// asked are the cells that a file asks for, as arguments of the command run.
func asked(t *testing.T, text string, arguments ...string) (cells []string, err error) {
	path := filepath.Join(t.TempDir(), "f.yaml")
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	command := &cobra.Command{Use: "campaign"}
	command.SetContext(t.Context())
	command.SetErr(t.Output())
	f := campaignFlags{of: rashomon}
	f.register(command)
	if err := command.ParseFlags(arguments); err != nil {
		return nil, err
	}
	r, err := f.newRunner(command, []string{path})
	if err != nil {
		return nil, err
	}
	for _, c := range r.Cells() {
		cells = append(cells, fmt.Sprintf("%s --workload %s --nemesis %s %s --world %s", c.Target, c.Workload, c.Nemesis, c.Flags, c.World))
	}
	return cells, nil
}

// Cells record each value of a repeated flag, and flags that are given their zero value.
func TestRepeatedFlagsOfACampaign(t *testing.T) {
	got, err := asked(t, "target: raft\nworld: sim\nallow: [stale read, lost commit]\nfail-fast: false")
	want := "raft --workload register --nemesis default '--allow=stale read' '--allow=lost commit' --fail-fast=false --world sim"
	if err != nil || !slices.Equal(got, []string{want}) {
		t.Errorf("got %q, %v\nwant %q", got, err, want)
	}
}

func TestCampaignFiles(t *testing.T) {
	got, err := asked(t, `
target:
  - lww
  - raft: {reads: [local, any], bug: blind-cas}
workload: [set, queue]   # which lww does not serve
nemesis: "kill:all,pause"
world: sim
nodes: 5
weight: {lww: 2, "kill:all,pause": 3}
`, "--nodes", "3")
	with := " --nemesis kill:all,pause --nodes=3 --world sim"
	want := []string{
		"lww --workload set" + with,
		"raft:reads=local,bug=blind-cas --workload set" + with, "raft:reads=local,bug=blind-cas --workload queue" + with,
		"raft:reads=any,bug=blind-cas --workload set" + with, "raft:reads=any,bug=blind-cas --workload queue" + with,
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v\n%s", err, cmp.Diff(got, want))
	}
	for text, want := range map[string]string{
		"target: raft\nworkloads: set":              `f.yaml:2:1: unknown key "workloads"; the keys are the flags of the campaign command`,
		"target: [raft, mysql]":                     `f.yaml:1:16: target: unknown target "mysql"`,
		"target: raft\nnodes: many":                 `f.yaml:2:8: nodes: must be a whole number`,
		"target: raft\nwarmup: 5":                   `f.yaml:2:9: warmup: must be a duration with a unit`,
		"target: raft\nwarmup: 1s\nquiet: 2s":       `f.yaml:3:1: "warmup" and "quiet" are the same setting`,
		"target: raft\njson: true":                  `f.yaml:2:1: --json can only be given on the command line`,
		"target: raft\ntarget: lww":                 `f.yaml:2:1: mapping key "target" already defined`,
		"target: [raft":                             `f.yaml:1:9: `,
		"- raft":                                    `f.yaml:1:1: expected keys and values`,
		"":                                          "f.yaml is empty",
		"workload: set":                             "the campaign has no targets",
		"target: lww\nworkload: queue":              "lww does not support the queue workload",
		"target: lww\nweight: {raft: 2}":            "--weight raft=2: the campaign has no such",
		"target: lww\nseeds: 0":                     "--seeds 0: must be between 1 and",
		"target: lww\nseed: 0":                      "--seed 0: must be at least 1",
		"target: [lww, lww]":                        `f.yaml:1:15: target: "lww" is given twice`,
		"target: lww\nshard: 20/20":                 "f.yaml:2:8: shard: must be INDEX/COUNT",
		"target: lww\nshard: 1/20":                  "--shard requires --id and --seed",
		"target: lww\nid: ../elsewhere":             "--id ../elsewhere: it is used as a directory name",
		"target: lww\nid: /":                        "--id /: it is used as a directory name",
		"target: lww\nkubernetes: true\nbucket: b":  "--bucket: invalid bucket URL: want https://HOST/BUCKET",
		"target: lww\nnemesis: earthquake\n":        "f.yaml:2:10: nemesis: ",
		"target: lww\nweight: {lww: heavy}":         "f.yaml:2:10: weight: the weight must be a number",
		"target: postgres\nworld: process":          "postgres runs only in containers",
		"target: {raft: {reads: [local, whatever]}": `f.yaml:1:`,
	} {
		if _, err := asked(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v\nwant %s", text, err, want)
		}
	}
}

// A campaign that is killed again and again loses no trial that it has recorded, and repeats none.
func TestAKilledCampaignGoesOn(t *testing.T) {
	testtier.Full(t, "runs several campaigns")
	const trials = 16
	dir := filepath.Join(t.TempDir(), "runs")
	begin := func() *exec.Cmd {
		c := exec.CommandContext(t.Context(), os.Args[0], "campaign", "--target", "paxos", "--target", "lww", "--world", "sim", "--nodes", "3", "--nemesis", "partition",
			"--warmup", "50ms", "--duration", "200ms", "--recovery", "50ms", "--seeds", "8", "--parallel", "1", "--shrink", "0", "--dir", dir)
		c.Env = append(os.Environ(), "RASHOMON_TEST_COMMAND=yes")
		return c
	}
	var recorded []campaign.Run
	for kill := range 2 {
		c := begin()
		if err := c.Start(); err != nil {
			t.Fatal(err)
		}
		now := awaitRuns(t, dir, 2*kill+1)
		c.Process.Kill()
		c.Wait()
		for _, run := range recorded {
			if !slices.ContainsFunc(now, func(r campaign.Run) bool { return cmp.Equal(r, run) }) {
				t.Errorf("lost, or repeated: %+v", run)
			}
		}
		recorded = now
	}
	told, err := begin().CombinedOutput()
	all := awaitRuns(t, dir, trials)
	if len(all) != trials || !strings.Contains(string(told), "resuming campaign-") {
		t.Errorf("%d trials of %d, %v\n%s", len(all), trials, err, told)
	}
	for _, run := range recorded {
		if !slices.ContainsFunc(all, func(r campaign.Run) bool { return cmp.Equal(r, run) }) {
			t.Errorf("lost, or repeated: %+v", run)
		}
	}
}

// awaitRuns returns what is recorded, once it is so much.
func awaitRuns(t *testing.T, dir string, least int) (runs []campaign.Run) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	again := time.NewTicker(5 * time.Millisecond)
	defer again.Stop()
	for {
		if database, err := campaign.Open(dir); err == nil {
			runs, err = database.Runs(campaign.Filter{})
			if database.Close(); err != nil {
				t.Fatal(err)
			}
		}
		if len(runs) >= least {
			return runs
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			t.Fatalf("%d trials are recorded, want %d", len(runs), least)
		}
	}
}

func TestCampaignAnchors(t *testing.T) {
	testtier.Full(t, "resolves campaigns")
	plain, err := asked(t, "target: [{raft: {reads: any, bug: blind-cas}}, {raft: {reads: local, bug: blind-cas}}]\nduration: 1s\nwarmup: 1s\nworld: sim")
	if err != nil {
		t.Fatal(err)
	}
	anchored, err := asked(t, "target: [{raft: &o {reads: any, bug: blind-cas}}, {raft: {<<: *o, reads: local}}]\nduration: &d 1s\nwarmup: *d\n<<: {world: !!str sim}")
	if err != nil || strings.Join(anchored, "\n") != strings.Join(plain, "\n") {
		t.Errorf("got %q, %v; want %q", anchored, err, plain)
	}
	for text, want := range map[string]string{
		"target: *t":       "f.yaml:1:9: unknown alias *t",
		"target: &t [*t]":  "contains an alias of itself",
		"<<: 1\ntarget: x": "<< needs a mapping",
		"target: {raft: {a: &v [" + strings.Repeat("1,", 2000) + "], b: *v}}": "too many combinations",
	} {
		if _, err := asked(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %v, want %s", text, err, want)
		}
	}
}

func TestCampaignKnowsFaultsOfTargetFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "store.yaml")
	const file = "{name: store, program: [stored], client: [ask], faults: {flush: {inject: {run: [flush]}}}}"
	if err := os.WriteFile(path, []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := asked(t, "target: "+path+"\nnemesis: flush"); err != nil {
		t.Error(err)
	}
	if _, err := asked(t, "target: "+path+"\nnemesis: [flush, flsuh]"); err == nil || !strings.Contains(err.Error(), `unknown fault "flsuh"`) {
		t.Errorf("a misspelled fault: %v", err)
	}
}
