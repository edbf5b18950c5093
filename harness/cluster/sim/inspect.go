package sim

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	_ "unsafe" // for linkname

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/census"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// setBranch makes the runtime mix a salt into its random numbers from a virtual time on. It is nil without the patched runtime.
//
//go:linkname setBranch
var setBranch func(at int64, salt uint64)

// bubbleKey is the context key of the bubble.
type bubbleKey struct{}

// inspectAtBeats lets an inspection act at its times. It uses the bubble's beats, because a timer of its own would change the run.
func (s *simulation) inspectAtBeats() {
	if s.bubble == nil || s.inspection == nil {
		return
	}
	if s.nodes[s.spec.Nodes[0]].kind.IsFunction() {
		s.network.onPacket = s.stopIfDue
	}
	s.bubble.onBeat.Store(new(func() {
		if s.network.onPacket != nil {
			s.stopIfDue()
		}
		if s.inspection.StacksDue() {
			s.saveStacks()
		}
		if s.inspection.CensusDue() {
			s.takeCensus()
		}
	}))
}

// stopIfDue waits for the debugger of nodes that run in the harness's process.
func (s *simulation) stopIfDue() {
	if debugger, due := s.inspection.StopDue(""); due {
		awaitDebugger(s.inspection, debugger)
	}
}

// saveStacks writes the stack traces of each running node to its directory of logs.
func (s *simulation) saveStacks() {
	var shared []byte
	for _, name := range s.spec.Nodes {
		var text []byte
		switch n := s.nodes[name]; {
		case !n.alive():
		case n.life.stacks != nil:
			text = n.life.stacks()
		default:
			if shared == nil {
				shared = allStacks()
			}
			text = stacksOf(name, shared)
		}
		if len(text) > 0 {
			_ = os.WriteFile(filepath.Join(s.spec.Logs, name, stacks.File), text, 0o666)
		}
	}
}

func (s *simulation) takeCensus() {
	for _, name := range s.spec.Nodes {
		if n := s.nodes[name]; n.alive() && n.life.takeCensus != nil {
			n.life.census = append(append(n.life.census, n.life.takeCensus()...), '\f')
			_ = os.WriteFile(filepath.Join(s.spec.Logs, name, fmt.Sprint(census.File, n.starts)), n.life.census, 0o666)
		}
	}
}

// stacksOf returns those of the stack traces that have a node's label.
func stacksOf(node cluster.Node, all []byte) (own []byte) {
	for stack := range bytes.SplitSeq(all, []byte("\n\n")) {
		if label, _ := stacks.Label(string(stack), worlds.NodeLabel); label == node {
			own = append(append(own, stack...), "\n\n"...)
		}
	}
	return own
}
