package workloads

import (
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

func init() {
	addHeartbeat(workloadtable.Register, Register.heartbeat)
	addHeartbeat(workloadtable.Set, Set.heartbeat)
	addHeartbeat(workloadtable.Counter, Counter.heartbeat)
	addHeartbeat(workloadtable.Bank, Bank.heartbeat)
	addHeartbeat(workloadtable.Log, Log.heartbeat)
	addHeartbeat(workloadtable.KV, (*KV).heartbeat)
	addHeartbeat(workloadtable.ListAppend, (*Transactions).heartbeat) // for all mixes, including a user's own
}

// addHeartbeat declares the operations of the observers for the built-in workload W, and completes them from its row.
func addHeartbeat[W any](row *workloadtable.Workload, operations func(W) *capability.Heartbeat) {
	capability.AddHeartbeat(func(workload W) *capability.Heartbeat {
		plan := operations(workload)
		if plan != nil {
			plan.Registers = row.Heartbeat == workloadtable.AnyKey
			plan.OwnKeys = plan.Registers || row.Heartbeat == workloadtable.OwnKeys
		}
		return plan
	})
}

func (s Set) heartbeat() *capability.Heartbeat {
	plan := onOneObject(readAll, func(value int64) history.Operation { return onElement(history.Add, value) })
	plan.CostlyReads = s == Set{}
	return plan
}

func (Counter) heartbeat() *capability.Heartbeat {
	return onOneObject(read, func(int64) history.Operation { return increment })
}

func (Bank) heartbeat() *capability.Heartbeat {
	return onOneObject(readAll, func(value int64) history.Operation {
		return history.Operation{Kind: history.Transfer, Input: history.Ints(value%bankAccounts, (value+1)%bankAccounts, 1)}
	})
}

// onOneObject returns the plan of a workload whose only object lives for the whole trial.
func onOneObject(read history.Operation, update func(value int64) history.Operation) *capability.Heartbeat {
	return &capability.Heartbeat{
		Update: func(_ int, value int64) history.Operation { return update(value) },
		Read:   func(int, string) history.Operation { return read },
	}
}

// heartbeatIndex returns the index of a slot's key in the first generation, because clients may rely on the form of a key.
// It follows the workload's keys, unless the user has chosen their number or life: the system may then have no others.
func heartbeatIndex(slot, keys int, chosen bool) int {
	if chosen {
		return slot % keys
	}
	return keys + slot
}

func (r Register) heartbeat() *capability.Heartbeat {
	chosen := r.Keys != 0 || r.KeyLife != 0
	r = r.defaults()
	if r.ReadPercent == 0 || r.ReadPercent+r.CompareAndSetPercent+r.DeletePercent >= 100 { // It must do without reads or writes.
		return nil
	}
	return &capability.Heartbeat{
		Update: func(slot int, value int64) history.Operation {
			return history.Operation{Kind: history.Write, Key: registerKey(0, heartbeatIndex(slot, r.Keys, chosen)), Input: history.Ints(value)}
		},
		Read: func(slot int, _ string) history.Operation {
			return history.Operation{Kind: history.Read, Key: registerKey(0, heartbeatIndex(slot, r.Keys, chosen))}
		},
	}
}

// heartbeat reads the end of the log, as far as the node has shown it.
func (Log) heartbeat() *capability.Heartbeat {
	var mu sync.Mutex
	shown := map[string]int64{}
	return &capability.Heartbeat{
		Update: func(_ int, value int64) history.Operation {
			return history.Operation{Kind: history.Append, Input: history.Ints(value)}
		},
		Read: func(_ int, node string) history.Operation {
			mu.Lock()
			defer mu.Unlock()
			return readLog(shown[node])
		},
		Completed: func(o *history.Operation, _ bool) {
			mu.Lock()
			defer mu.Unlock()
			shown[o.Node] = max(shown[o.Node], lastRead(o, 0))
		},
	}
}

// heartbeat uses a key of the workload. It lives for the whole trial only if the store has revisions, because the check
// of any other store needs short histories.
func (w *KV) heartbeat() *capability.Heartbeat {
	request := func(kind history.Kind, value int64) history.Operation {
		return kvRequest(kind, w.known.prefix(0)+"0", value).Operation(kvNamespace)
	}
	return &capability.Heartbeat{
		Update: func(_ int, value int64) history.Operation { return request(kv.Put, value) },
		Read:   func(int, string) history.Operation { return request(kv.Get, 0) },
		Keys: &capability.Keys{
			Changes: kvChanges,
			Read:    func(key string) history.Operation { return kvRequest(kv.Get, key, 0).Operation(kvNamespace) },
		},
		Completed: func(o *history.Operation, observed bool) {
			if observed {
				w.known.count(w.known.prefix(0), o)
			}
		},
	}
}

// kvChanges returns the single keys that an operation of the kv workload may have changed.
func kvChanges(o *history.Operation) (changes []capability.Change) {
	request, err := kvop.ParseRequest(o)
	if err != nil {
		return nil
	}
	for step := range request.Steps() {
		if removes := step.Kind == kv.Delete && !step.Prefix; removes || step.Kind == kv.Put {
			changes = append(changes, capability.Change{Key: step.Key, Removes: removes})
		}
	}
	return changes
}

// observedValues keeps the observers' values apart from those that a *Transactions counts.
const observedValues = 1_000_000_000

func (t *Transactions) heartbeat() *capability.Heartbeat {
	step := func(slot int, changes bool, value int64) history.Operation {
		index := heartbeatIndex(slot, t.keys(), t.Keys != 0 || t.WritesPerKey != 0)
		return transact([]MicroOp{{Does: t.does(changes), Key: t.key(0, index), Value: value}})
	}
	return &capability.Heartbeat{
		Update: func(slot int, value int64) history.Operation { return step(slot, true, observedValues+value) },
		Read:   func(slot int, _ string) history.Operation { return step(slot, false, 0) },
		Keys: &capability.Keys{
			Changes: t.changes,
			Read:    func(key string) history.Operation { return transact([]MicroOp{{Does: t.does(false), Key: key}}) },
		},
	}
}

// changes returns the keys that a transaction updates.
func (t *Transactions) changes(o *history.Operation) []capability.Change {
	transaction, _ := t.asked(o.Input) // Any other operation changes no key.
	return xslices.FilterMap(transaction, func(step MicroOp) (capability.Change, bool) {
		return capability.Change{Key: step.Key}, step.Does == t.does(true)
	})
}
