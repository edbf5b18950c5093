package mix

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/harness/spec"
)

// These are the percentages of the ordinary seeds of an unmodified server that have few clients and many. With many,
// a server has several requests and subscriptions to serve whenever it changes its state. With few, it is often idle
// when a fault comes, so no later write repairs the damage.
const (
	fewClientsShare  = 15
	manyClientsShare = 30
)

const (
	fewClients         = 2
	fewClientsRate     = 20
	manyClientsPerNode = 12
	// Many clients double the rate of a trial that has at most this number of operations.
	mostDoubledOperations = 800
)

// manyClientWorkloads are those whose checkers stay fast with many concurrent operations.
var manyClientWorkloads = []string{"register", "set", "queue", "unique-ids", "list-append", "kv", "watch", "lease"}

// varyLoad gives some trials a number of clients, and some a value size.
func (m *Mix) varyLoad(seed uint64, p plan) plan {
	return plan{m.withValueSize(seed, m.withClients(seed, p.Trial)), p.faults}
}

// withClients gives some trials a number of clients, and a rate that suits it.
func (m *Mix) withClients(seed uint64, t spec.Trial) spec.Trial {
	if !m.freeServer || t.Concurrency != 0 {
		return t
	}
	nodes := cmp.Or(t.Nodes, len(m.target.Services.Names))
	switch n := clientStream.of(seed).IntN(100); {
	case n < fewClientsShare && nodes > 0: // one for each node, or its answers would never be checked
		t.Concurrency, t.Rate = max(fewClients, nodes), cmp.Or(m.fixed.Rate, min(t.Rate, fewClientsRate))
	case n >= 100-manyClientsShare && slices.Contains(manyClientWorkloads, t.Workload):
		t.Concurrency = manyClientsPerNode * max(nodes, 3)
		if t.Rate*t.Duration.Seconds() <= mostDoubledOperations {
			t.Rate = cmp.Or(m.fixed.Rate, 2*t.Rate)
		}
	}
	return t
}
