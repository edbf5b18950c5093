package sim

import (
	"cmp"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/simlimits"
)

// The defaults of Program.SimulatedMemory and Program.SimulatedDisk.
const defaultMemory, defaultDisk = 2 << 30, 1 << 30

func memoryOf(program cluster.Program) int64 {
	return cmp.Or(program.SimulatedMemory, program.Container.Settings.Memory, defaultMemory)
}

func diskOf(program cluster.Program) int64 { return cmp.Or(program.SimulatedDisk, defaultDisk) }

// Refusals returns those of a node's latest process.
func (s *simulation) Refusals(name cluster.Node) *simlimits.Process {
	if n := s.nodes[name]; n != nil && n.machine != nil && n.machine.refusals != nil {
		return n.machine.refusals
	}
	return new(simlimits.Process)
}

// Deviations returns those of all nodes, or nil if they make no system calls.
func (s *simulation) Deviations() *simlimits.Log {
	if s.system == nil {
		return nil
	}
	return &s.system.deviations
}

// Untested returns a clause for each of the simulation's limits that has affected the trial.
func (s *simulation) Untested() (all []string) {
	var full []string
	var limit int64
	random := false
	for _, name := range s.spec.Nodes {
		m := s.nodes[name].machine
		if m == nil {
			return nil
		}
		if reached := m.disk.ReachedLimit(); reached > 0 {
			full, limit = append(full, name), reached
		}
		if p, ok := m.process.(*lockstep.Process); ok && p.HasRandomAddresses() {
			random = true
		}
	}
	if len(full) > 0 {
		all = append(all, fmt.Sprintf("%s had a full disk at %s; raise simulated-disk", plural.And(full), sizeText(limit)))
	}
	all = append(all, s.system.untested...)
	if random {
		all = append(all, "a seed may not repeat, because this machine randomizes the addresses of a cgo or PIE server; "+
			"in Docker, use --security-opt seccomp=unconfined")
	}
	return all
}

// explain adds the limit that a node has reached to its exit status.
func (m *machine) explain(status string) string {
	if limit := m.disk.ReachedLimit(); limit > 0 && status != "exit status 0" {
		return fmt.Sprintf("%s (its disk was full at %s; see simulated-disk)", status, sizeText(limit))
	}
	return status
}

// outOfMemory returns the exit status of a node that has exceeded its memory. It begins like that of a container.
func outOfMemory(limit int64) string {
	return fmt.Sprintf("signal: killed, out of memory at %s (see simulated-memory)", sizeText(limit))
}

func sizeText(bytes int64) string {
	if bytes%(1<<30) == 0 {
		return fmt.Sprint(bytes>>30, " GiB")
	}
	return fmt.Sprint(bytes>>20, " MiB")
}
