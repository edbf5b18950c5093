package modeltable

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// All has the row of each built-in model.
var All = []*Model{
	Register, VersionedRegister, Set, EventualSet, Counter, EventualCounter, Queue, AtLeastOnceQueue, Lock, Mutex,
	Bank, IDs, Log, Kafka, AtomicCommit, Transactions, KV, Watch, Lease, Drivers,
}

// The rows. Package checker documents the models, under the same names.
var (
	Register = &Model{
		Name:         "register",
		Operations:   []history.Kind{history.Read, history.Write, history.CompareAndSet, history.CreateIfAbsent, history.Delete},
		Data:         guarantee.Registers,
		Losses:       Compared,
		Fresh:        FreshKeys,
		Counts:       StaleReads | LostCommits | BySide,
		Linearizable: true,
		Traceable:    true,
	}
	VersionedRegister = &Model{
		Name:         "versioned-register",
		Operations:   []history.Kind{history.Read, history.Write, history.CompareAndSet},
		Data:         guarantee.Registers,
		Losses:       Compared,
		Counts:       StaleReads,
		Linearizable: true,
		Versioned:    true,
		Traceable:    true,
	}
	Set = &Model{
		Name:         "set",
		Operations:   []history.Kind{history.Add, history.ReadAll, history.Remove},
		Data:         guarantee.Sets,
		Losses:       Compared,
		Fresh:        FreshElements,
		Counts:       StaleReads | LostCommits | BySide,
		Linearizable: true,
		Traceable:    true,
	}
	EventualSet = &Model{
		Name:       "g-set",
		Operations: []history.Kind{history.Add, history.ReadAll},
		Data:       guarantee.Sets,
		Losses:     InVerdict,
		Counts:     LostCommits,
	}
	Counter = &Model{
		Name:         "counter",
		Operations:   []history.Kind{history.Increment, history.Read},
		Data:         guarantee.Counters,
		Losses:       Compared,
		Counts:       StaleReads | LostCommits,
		Linearizable: true,
	}
	EventualCounter = &Model{
		Name:       "pn-counter",
		Operations: Counter.Operations,
		Data:       guarantee.Counters,
		Losses:     InVerdict,
	}
	Queue = &Model{
		Name:         "queue",
		Operations:   []history.Kind{history.Enqueue, history.Dequeue},
		Losses:       Compared,
		Fresh:        FreshKeys,
		Counts:       LostCommits,
		Linearizable: true,
		Traceable:    true,
	}
	AtLeastOnceQueue = &Model{
		Name:        "total-queue",
		Operations:  Queue.Operations,
		Losses:      InVerdict,
		Counts:      LostCommits,
		AnomaliesOf: Queue.Name,
		Unordered:   true,
	}
	Lock = &Model{
		Name:       "lock",
		Operations: []history.Kind{history.Acquire, history.Release, history.Use},
		Data:       guarantee.LeasedLocks,
		Fresh:      FreshKeys,
	}
	Mutex = &Model{
		Name:        "mutex",
		Operations:  []history.Kind{history.Acquire, history.Release},
		AnomaliesOf: Lock.Name,
	}
	Bank = &Model{
		Name:       "bank",
		Operations: []history.Kind{history.Transfer, history.ReadAll},
		Data:       guarantee.Transactions,
		Losses:     ComparedWithBalances,
		Counts:     StaleReads,
	}
	IDs = &Model{
		Name:       "unique-ids",
		Operations: []history.Kind{history.Generate},
		Fresh:      FreshOperations,
	}
	Log = &Model{
		Name:       "log",
		Operations: []history.Kind{history.Append, history.ReadLog},
		Losses:     Compared,
		Counts:     StaleReads | LostCommits | BySide,
		Traceable:  true,
	}
	Kafka = &Model{
		Name: "kafka",
		Operations: []history.Kind{
			history.Send, history.Poll, history.SendPoll, history.Assign, history.Subscribe, history.Reconnect, history.Describe,
		},
		Counts:      LostCommits,
		AnomaliesOf: Log.Name,
		ReadCycles:  true,
	}
	AtomicCommit = &Model{
		Name:       "atomic-commit",
		Operations: []history.Kind{history.Commit, history.Decisions},
	}
	Transactions = &Model{
		Name:       "transactions",
		Operations: []history.Kind{history.Transact},
		Data:       guarantee.Transactions,
		Losses:     Compared,
		Fresh:      FreshObjects,
		ReadCycles: true,
	}
	KV = &Model{
		Name:         "kv",
		Operations:   []history.Kind{kv.Get, kv.Range, kv.Put, kv.Delete, kv.Transact, kv.Compact, kv.Watch, kv.Events},
		Data:         guarantee.KeyValues,
		Losses:       Compared,
		Fresh:        FreshRanges,
		Linearizable: true,
	}
	Watch = &Model{
		Name:        "watch",
		Operations:  KV.Operations,
		Data:        guarantee.KeyValues,
		Losses:      Compared,
		AnomaliesOf: KV.Name,
	}
	Lease = &Model{
		Name:       "lease",
		Operations: []history.Kind{kv.Grant, kv.Renew, kv.Get},
		Losses:     Expiring,
	}
	// Drivers is the model of a trial without clients.
	Drivers = &Model{
		Name:        driverrun.Workload,
		Operations:  []history.Kind{history.DriverRun},
		OnlyDrivers: true,
	}
)
