package calm

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestWindows(t *testing.T) {
	const s = time.Second
	fault := func(number int, from, to time.Duration, family, node string, links ...string) []history.Event {
		return []history.Event{
			{Time: from * s, Type: history.Inject, Fault: number, Family: family, Nodes: []string{node}, Links: links},
			{Time: to * s, Type: history.Heal, Fault: number, Family: family, Nodes: []string{node}},
		}
	}
	isolated := fault(1, 10, 14, "partition", "n1", "n1>n2", "n2>n1", "n1>n3", "n3>n1")
	oneLink := fault(1, 10, 14, "partition", "n1", "n1>n2", "n2>n1")
	restarted := append(fault(1, 10, 14, "kill", "n1"), history.Event{Time: 30 * s, Type: history.Listens, Nodes: []string{"n1"}})
	inTurn := append(fault(1, 10, 14, "pause", "n1"), fault(2, 20, 24, "pause", "n2")...)
	shrinks := func(at time.Duration) []history.Event {
		return []history.Event{{Time: at * s, Took: s, Type: history.Members, Nodes: []string{"n1", "n2"}}}
	}
	paused := inTurn[:2]
	needed := func(claim history.Availability) func(*history.Run) []Window {
		return func(run *history.Run) []Window { return Needed(run, claim) }
	}
	for name, c := range map[string]struct {
		events  []history.Event
		windows func(*history.Run) []Window
		want    string
	}{
		"TCP resumes late":             {isolated, needed(""), "0-10 19-"},
		"a majority is enough":         {isolated, needed(history.WithMajority), "0-"},
		"a partial partition":          {oneLink, needed(history.WithMajority), "0-10 19-"},
		"a claim that covers it":       {oneLink, needed(history.WithPartialPartitions), "0-"},
		"a node listens late":          {restarted, needed(""), "0-10 30-"},
		"a node is never seen to":      {restarted[:2], needed(""), "0-10 194-"},
		"the majority changes":         {inTurn, needed(history.WithMajority), "0-20 14-"},
		"the cluster shrinks later":    {slices.Concat(paused, shrinks(30)), needed(history.WithMajority), "0-29 30-"},
		"it has shrunk before":         {slices.Concat(shrinks(5), paused), needed(history.WithMajority), "0-4 5-10 14-"},
		"a slow node is not gone":      {fault(1, 10, 14, "slow", "n1", "n1>n2"), needed(history.WithMajority), "0-10 14-"},
		"a wrong clock is no absence":  {fault(1, 10, 14, "clock", "n1"), needed(""), "0-"},
		"but it is a fault":            {fault(1, 10, 14, "clock", "n1"), FaultFree, "0-10 14-"},
		"a node that is cut off is up": {isolated, func(run *history.Run) []Window { return OfNode(run, "n1") }, "0-"},
		"one that is paused is not":    {inTurn, func(run *history.Run) []Window { return OfNode(run, "n2") }, "0-20 24-"},
	} {
		var got []string
		for _, w := range c.windows(&history.Run{Manifest: history.Manifest{World: "sim", Nodes: []string{"n1", "n2", "n3"}}, Events: c.events}) {
			text := fmt.Sprint(w.From.Seconds(), "-")
			if w.To != history.Never {
				text += fmt.Sprint(w.To.Seconds())
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
