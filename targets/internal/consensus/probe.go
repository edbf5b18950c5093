package consensus

import (
	"context"
	"fmt"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

const probeFormat = "state %d %t %d %s"

// ProbeReply returns a member's answer to a probe, given its state machine's index and hash.
// It uses only the public API of hashicorp/raft.
func (m *Member) ProbeReply(applied, hash uint64) string {
	term := m.CurrentTerm()
	return fmt.Sprintf(probeFormat, term, leads(m.Raft, term), applied, fmt.Sprintf("%016x", hash))
}

// Probe returns the probe of a target. The function ask fetches a node's ProbeReply.
func Probe(ask func(context.Context, cluster.Cluster, cluster.Node) (string, error)) harness.Probe {
	read := func(ctx context.Context, c cluster.Cluster, node cluster.Node) (state harness.NodeState, err error) {
		reply, err := ask(ctx, c, node)
		if err != nil {
			return state, err
		}
		if _, err := fmt.Sscanf(reply, probeFormat, &state.Term, &state.Leader, &state.Applied, &state.Hash); err != nil {
			return state, fmt.Errorf("invalid reply %.100q: %w", reply, err)
		}
		return state, nil
	}
	return harness.Probe{Read: read, DurableTerm: true} // raft stores a term before it adopts it
}

// Sometimes returns the situations that trials should reach, with the lines that hashicorp/raft logs.
func Sometimes() map[string]*regexp.Regexp {
	return map[string]*regexp.Regexp{"snapshot installed": snapshotInstalled, "log conflict": logConflict}
}

var (
	snapshotInstalled = regexp.MustCompile(`Installed remote snapshot`)
	logConflict       = regexp.MustCompile(`clearing log suffix`)
)

// Fold returns a hash that extends h with a number.
func Fold(h, n uint64) uint64 {
	h = (h ^ n) * 0x9e3779b97f4a7c15
	return (h^h>>32)*0xbf58476d1ce4e5b9 + 1
}

// FoldText returns a hash that extends h with a text.
func FoldText[T string | []byte](h uint64, text T) uint64 {
	for i := range len(text) {
		h = (h ^ uint64(text[i])) * 0x100000001b3
	}
	return Fold(h, uint64(len(text)))
}
