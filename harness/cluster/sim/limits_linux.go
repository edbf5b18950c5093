package sim

import (
	"cmp"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/lockstep"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// The defaults of Program.SimulatedMemory and Program.SimulatedDisk.
const defaultMemory, defaultDisk = 2 << 30, 1 << 30

func memoryOf(program cluster.Program) int64 {
	return cmp.Or(program.SimulatedMemory, program.Container.Settings.Memory, defaultMemory)
}

func setsMemory(program cluster.Program) bool {
	return program.SimulatedMemory != 0 || program.Container.Settings.Memory != 0
}

func diskOf(program cluster.Program) int64 { return cmp.Or(program.SimulatedDisk, defaultDisk) }

// Refusals returns those of a node's latest process.
func (s *simulation) Refusals(name cluster.Node) *simlimits.Process {
	if n := s.nodes[name]; n != nil && n.machine != nil && n.machine.refusals != nil {
		return n.machine.refusals
	}
	return new(simlimits.Process)
}

// Outgrown returns the default limit that has ended a node's latest process, with advice, or "". A limit that the user has
// set is part of the test.
func (s *simulation) Outgrown(name cluster.Node) string {
	if n := s.nodes[name]; n != nil && n.machine != nil {
		return n.machine.outgrown
	}
	return ""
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
	limit := m.disk.ReachedLimit()
	if limit == 0 || status == "exit status 0" {
		return status
	}
	if m.program.SimulatedDisk == 0 {
		m.outgrown = "disk; set simulated-disk to the size that a node has"
	}
	return fmt.Sprintf("%s (its disk was full at %s; see simulated-disk)", status, sizeText(limit))
}

// outOfMemory returns the exit status of a node that has exceeded its memory. It begins like that of a container.
func (m *machine) outOfMemory() string {
	if !setsMemory(m.program) {
		m.outgrown = "memory; set simulated-memory to the size that a node has"
	}
	return fmt.Sprintf("signal: killed, out of memory at %s (see simulated-memory)", sizeText(memoryOf(m.program)))
}

func sizeText(bytes int64) string {
	if bytes%(1<<30) == 0 {
		return fmt.Sprint(bytes>>30, " GiB")
	}
	return fmt.Sprint(bytes>>20, " MiB")
}
