package textbook

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/replicas"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// Claims are all of them, in the order of lists.
var Claims = slices.Concat(raftClaims, commitClaims, paxosClaims, zabClaims, otherClaims)

const second = time.Second

// step is one of a nemesis.Script.
func step(fault nemesis.Schedule, at, lasts time.Duration) nemesis.Step {
	return nemesis.Step{Fault: fault, At: at, For: lasts}
}

// rooms are cut off from each other silently.
func rooms(names string) nemesis.Schedule { return nemesis.Partitions("rooms:" + names + ":silent") }

func set() harness.Workload { return workloads.Set{} }

// writes is of registers that are hardly read.
func writes() harness.Workload {
	return workloads.Register{ReadPercent: 10, CompareAndSetPercent: -1}
}

// goesOn asks whether updates are acknowledged while the first steps of a Script of kills are all
// in force, and the one after them is not.
func goesOn(steps int) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		down, while := 0, span{0, history.Never}
		for i := range steps {
			killed, during := t.fault(i + 1)
			if killed.Type == "" {
				return misses("a kill was not injected")
			}
			down += len(killed.Nodes)
			while = span{max(while.from, during.from), min(while.to, during.to)}
		}
		if next, after := t.fault(steps + 1); next.Type != "" {
			while.to = min(while.to, after.from-next.Took)
		}
		acknowledged, invoked := t.acknowledged(while, "")
		if invoked == 0 {
			return misses("no writes were attempted")
		}
		return shows(acknowledged > 0, "%d of %d writes acknowledged in %v with %d of %d nodes down", acknowledged, invoked, while, down, len(t.Manifest.Nodes))
	}
}

// stops asks the opposite of goesOn.
func stops(steps int) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		e := goesOn(steps)(t)
		e.Seen = e.Counts && !e.Seen
		return e
	}
}

// loses asks whether acknowledged updates are gone after another node has become the leader.
func loses(t *Trial) Evidence {
	changes := xslices.Count(t.Statistics.LeaderChanges, func(change statistics.LeaderChange) bool { return change.Took >= 0 })
	if changes == 0 {
		return misses("the leader never changed")
	}
	acknowledged, _ := t.acknowledged(span{0, history.Never}, "")
	return t.finds(t.LostCommits.Certain > 0, "%d of %d acknowledged writes lost across %s", t.LostCommits.Certain, acknowledged, counted(changes, "leader change"))
}

// breaks asks whether the nodes' own logs break one of Raft's properties.
func breaks(property anomaly.Name) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		if t.Logs == nil {
			return misses("the nodes' Raft logs could not be read")
		}
		i := slices.IndexFunc(t.Logs.Properties, func(p replicas.Property) bool { return p.Name == property })
		switch p := t.Logs.Properties[i]; {
		case p.Verdict == replicas.NotShown:
			return misses("%s", p.Reason)
		case p.Verdict == replicas.Holds && t.Logs.Cut != "":
			return misses("the Raft logs are incomplete: %s", t.Logs.Cut)
		}
		return shows(t.Logs.Properties[i].Verdict == replicas.Broken, "%v", *t.Logs)
	}
}
