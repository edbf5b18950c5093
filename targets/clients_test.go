package targets_test

import (
	"context"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A moat is a nemesis that cuts clients off from n1, all the time.
type moat struct{}

func (moat) Name() string           { return "moat" }
func (moat) Needs() []cluster.Fault { return []cluster.Fault{cluster.ClientFault} }
func (moat) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (moat) Play(ctx context.Context, stage harness.Stage) error {
	links := []cluster.Link{{From: cluster.Clients, To: "n1"}, {From: "n1", To: cluster.Clients}}
	if err := stage.Cluster.SetLinks(ctx, links, cluster.Condition{Cut: cluster.Silent}); err != nil {
		return err
	}
	event := history.Event{Type: history.Inject, Fault: 1, Family: "partition", Shape: "moat", Nodes: []string{"n1"}}
	for _, link := range links {
		event.Links = append(event.Links, link.String())
	}
	stage.Record(event)
	<-ctx.Done()
	event.Type = history.Heal
	stage.Record(event)
	return stage.Cluster.SetLinks(context.WithoutCancel(ctx), links, cluster.Condition{})
}

// Clients that are cut off from a node get no answer through it, and only they; the
// nodes go on, and it serves again once the cut is healed.
func TestClientsCutOff(t *testing.T) {
	t.Parallel()
	for _, world := range []cluster.World{virtual, processes} {
		t.Run(world.Name(), func(t *testing.T) {
			t.Parallel()
			if world == processes {
				testtier.RealTime(t, "injects faults in real time")
			}
			run, result := nodetest.Run(t, harness.Trial{
				Target: parse(t, "lww"), World: world, Workload: workloads.Register{}, Nemesis: moat{}, Nodes: 3, Rate: 100,
				Quiet: time.Second, Duration: 4 * time.Second, Recovery: time.Second, Timeout: 2 * time.Second,
			})
			if parted := result.Statistics.Minority.Operations; parted > 0 {
				t.Errorf("%d operations are told to be of a minority", parted)
			}
			onlyOneIsCutOff(t, run)
		})
	}
}

func onlyOneIsCutOff(t *testing.T, run *history.Run) {
	t.Helper()
	var cut, healed time.Duration
	for _, e := range run.Events {
		switch e.Type {
		case history.Inject:
			cut = e.Time
		case history.Heal:
			healed = e.Time
		case history.Unserved, history.Trouble, history.Skip:
			t.Errorf("%+v", e)
		}
	}
	answered, asked := map[string]int{}, map[string]int{}
	for _, operation := range run.History.Operations {
		if operation.Invoke > cut && operation.Invoke < healed-run.Manifest.Timeout {
			asked[operation.Node]++
			if operation.Answered() && operation.Complete < healed { // a late client may take an answer after its time is over
				answered[operation.Node]++
			}
		}
	}
	if answered["n1"] > 0 {
		t.Errorf("of %d operations through n1, %d were answered", asked["n1"], answered["n1"])
	}
	if asked["n1"] == 0 || answered["n2"] <= asked["n2"]*9/10 || answered["n3"] <= asked["n3"]*9/10 {
		t.Errorf("asked: %v, answered: %v", asked, answered)
	}
}
