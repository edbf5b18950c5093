package workloads

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// Samples implements harness.Sampler.
func (*KV) Samples(turn int) []history.Operation {
	return []history.Operation{kvRequest(kv.Put, "a0", int64(turn)).Operation(kvNamespace), kvRequest(kv.Get, "a0", 0).Operation(kvNamespace)}
}

// Samples implements harness.Sampler.
func (*Watch) Samples(turn int) []history.Operation {
	return []history.Operation{
		kvRequest(kv.Watch, "a0", 0).Operation(watchNamespace), kvRequest(kv.Put, "a0", int64(turn)).Operation(watchNamespace),
		kvRequest(kv.Events, "", 0).Operation(watchNamespace),
	}
}

// Samples implements harness.Sampler.
func (l *Lease) Samples(turn int) []history.Operation {
	key := fmt.Sprint("l", turn)
	return []history.Operation{l.grant(key, int64(turn)), kvRequest(kv.Renew, key, 0).Operation(leaseNamespace), kvRequest(kv.Get, key, 0).Operation(leaseNamespace)}
}
