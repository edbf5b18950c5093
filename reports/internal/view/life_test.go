package view

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

func TestLifeHasCleanRowsAndTheLastProbes(t *testing.T) {
	run := &history.Run{Manifest: history.Manifest{Nodes: []string{"n1"}}, Probes: &history.Probes{}}
	for term := range uint64(4) {
		sample := history.Sample{Time: time.Duration(term) * time.Second, Node: "n1", NodeState: history.NodeState{Term: term}}
		run.Probes.Samples = append(run.Probes.Samples, sample)
	}
	row := inspect.LifeRow{Time: time.Second, Nodes: []string{"n1"}, Verb: "lost", Subject: "k=1", Bytes: "\x1b[2J\n", Frames: []string{"a", "b"}, Notable: true}
	const want = `! 1.0000 s  n1  lost    k=1
              | \x1b[2J\n
              by a < b
  1.5000 s  n1  update  p3 delete(k)  ok; began at 1.2500 s
Last probe of n1, at 2.0000 s: term 2.
`
	update := history.Operation{
		Process: 3, Node: "n1", Kind: history.Delete, Key: "k", Outcome: history.OK, Invoke: 1250 * time.Millisecond, Complete: 1500 * time.Millisecond,
	}
	got := newLife(&inspect.Life{Until: 2 * time.Second, Rows: []inspect.LifeRow{row}, Updates: []history.Operation{update}}, run).text()
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
