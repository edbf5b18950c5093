// Package initial recognizes the writes that stand for the initial values of registers.
//
// The history formats have no field for an initial value, so the importer records it as an
// acknowledged write without a node that begins and ends at time 0. Each such write has a process
// of its own, numbered above the clients', and every other operation is invoked later. A client is
// unlikely to produce this pattern by accident, and it survives saving and exporting.
package initial

import (
	"math"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Write returns the operation that gives a key its initial value.
func Write(process int, key string, value int64) history.Operation {
	return history.Operation{Process: process, Kind: history.Write, Key: key, Input: history.Ints(value), Outcome: history.OK}
}

// Writes returns the initial write of each key that has one.
func Writes(h history.History) map[string]history.Operation {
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
		writes[o.Key], processes[o.Process], firstOwn = Write(o.Process, o.Key, o.Input.At(0)), true, min(firstOwn, o.Process)
	}
	if firstOwn <= lastClient {
		return nil
	}
	return writes
}
