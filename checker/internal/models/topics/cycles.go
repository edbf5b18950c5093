package topics

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A flow is a message that one operation sent and a successful one polled.
type flow struct {
	key        string
	send, poll record
}

// flows leaves out the messages that have no sender, or several.
func (s *split) flows() (all []flow) {
	for _, key := range slices.Sorted(maps.Keys(s.partitions)) {
		p, senders := s.partitions[key], map[int64][]record{}
		for _, r := range p.sends {
			if r.by.Outcome != history.Fail {
				senders[r.value] = append(senders[r.value], r)
			}
		}
		for _, r := range p.polled {
			if sends := senders[r.value]; len(sends) == 1 && r.by.Outcome == history.OK {
				all = append(all, flow{key, sends[0], r})
			}
		}
	}
	return all
}

// cyclesOf returns a cycle of each group of transactions that polled each other's messages, by
// the key of the cycle's first flow.
func cyclesOf(flows []flow) map[string][][]flow {
	node := map[*history.Operation]int32{}
	var out [][]flow
	for _, f := range flows {
		if f.send.by.Kind != history.SendPoll || f.poll.by.Kind != history.SendPoll {
			continue
		}
		for _, o := range []*history.Operation{f.send.by, f.poll.by} {
			if _, known := node[o]; !known {
				node[o], out = int32(len(out)), append(out, nil)
			}
		}
		out[node[f.send.by]] = append(out[node[f.send.by]], f)
	}
	component, _ := model.StrongComponents(int32(len(out)), func(n, i int32) (int32, bool) {
		if int(i) == len(out[n]) {
			return 0, false
		}
		return node[out[n][i].poll.by], true
	})
	cycles, done := map[string][][]flow{}, map[int32]bool{}
	for start, group := range component {
		if done[group] {
			continue
		}
		done[group] = true
		// A walk that stays within a component ends at once, or returns to one of its nodes.
		var path []flow
		visited := map[int32]int{}
		for n := int32(start); ; n = node[path[len(path)-1].poll.by] {
			if at, again := visited[n]; again {
				cycles[path[at].key] = append(cycles[path[at].key], path[at:])
				break
			}
			next := slices.IndexFunc(out[n], func(f flow) bool { return component[node[f.poll.by]] == group })
			if next < 0 {
				break
			}
			visited[n], path = len(path), append(path, out[n][next])
		}
	}
	return cycles
}

func (c *check) reportCycles(cycles [][]flow) {
	for _, cycle := range cycles {
		operations := xslices.Map(cycle, func(f flow) *history.Operation { return f.poll.by })
		c.found.Add(anomaly.G1c, nil, func(t sentence.Teller) string {
			var clauses []string
			for _, f := range cycle {
				t.Key = f.key
				clauses = append(clauses, fmt.Sprintf("%s, which p%d's transaction sent", f.poll.describe(t), f.send.by.Process))
			}
			if len(cycle) == 1 {
				return clauses[0] + ": the transaction polled its own message before it committed"
			}
			return strings.Join(clauses, "; ") + ": these transactions polled each other's messages, so one was visible before it committed"
		}, operations...)
	}
}
