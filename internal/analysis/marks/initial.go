package marks

import (
	"math"

	"github.com/rashomon-io/rashomon/harness/history"
)

// InitialWrite returns the operation that gives a key its initial value.
//
// The importer records it as an acknowledged write without a node that begins and ends at time 0. Each
// such write has a process of its own, numbered above the clients', and every other operation is invoked
// later. A client is unlikely to produce this pattern by accident, and it survives saving and exporting.
func InitialWrite(process int, key string, value int64) history.Operation {
	return history.Operation{Process: process, Kind: history.Write, Key: key, Input: history.Ints(value), Outcome: history.OK}
}

// InitialWrites returns the initial write of each key that has one.
func InitialWrites(h history.History) map[string]history.Operation {
	writes, processes := map[string]history.Operation{}, map[int]bool{}
	lastClient, firstOwn := math.MinInt, math.MaxInt
	for o := range h.Each() {
		if o.Invoke > 0 && len(writes) == 0 { // they stand first
			return nil
		}
		if o.Invoke > 0 {
			lastClient = max(lastClient, o.Process)
			continue
		}
		_, again := writes[o.Key]
		if again || processes[o.Process] || o.Kind != history.Write || o.Outcome != history.OK || o.Complete != 0 || o.Node != "" ||
			o.Output.Len() > 0 || !o.Input.IsInts() || o.Input.Len() != 1 {
			return nil
		}
		writes[o.Key], processes[o.Process], firstOwn = InitialWrite(o.Process, o.Key, o.Input.At(0)), true, min(firstOwn, o.Process)
	}
	if firstOwn <= lastClient {
		return nil
	}
	return writes
}
