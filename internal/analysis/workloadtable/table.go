package workloadtable

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
)

// All has the rows of workloads.All, in the same order.
var All = []*Workload{
	Register, Set, Counter, Queue, Lock, Bank, IDs, Log, AtomicCommit,
	ListAppend, RWRegister, LongFork, WriteSkew, TxnLock, Monotonic, TxnBank,
	KV, Watch, Lease,
}

// The rows.
var (
	Register = &Workload{
		Name:      "register",
		Does:      "reads, writes and compare-and-sets integers under a changing set of keys",
		Detects:   "any linearizability violation, such as a stale read, lost commit or double swap",
		Model:     modeltable.Register,
		Optional:  []history.Kind{history.CompareAndSet, history.CreateIfAbsent},
		Removal:   history.Delete,
		Payloads:  true,
		Heartbeat: AnyKey,
		Healthy:   OnceAgreed,
		Hunt:      Hunt{Weight: 36, Rank: 1, Duplicates: 2, Deletes: 2, ManyClients: true, Ages: true},
	}
	Set = &Workload{
		Name:      "set",
		Does:      "adds unique elements to one set and occasionally reads all of it",
		Detects:   "exactly which acknowledged elements were lost; stale and phantom reads",
		Model:     modeltable.Set,
		Removal:   history.Remove,
		Payloads:  true,
		Heartbeat: SharedData,
		Healthy:   OnceAgreed,
		Hunt:      Hunt{Weight: 18, Rank: 2, Duplicates: 1, Deletes: 1, ManyClients: true, ReadsEverything: true, KeepsLosses: true},
	}
	Counter = &Workload{
		Name:      "counter",
		Does:      "increments one counter and reads it",
		Detects:   "increments that were lost or applied twice; stale reads",
		Model:     modeltable.Counter,
		Heartbeat: SharedData,
		Hunt:      Hunt{Weight: 3, Rank: 7, Duplicates: 4},
	}
	Queue = &Workload{
		Name:     "queue",
		Does:     "enqueues and dequeues unique elements, and drains every queue at the end",
		Detects:  "elements that were lost, duplicated, reordered or never enqueued",
		Model:    modeltable.Queue,
		Payloads: true,
		Healthy:  AfterWait,
		Hunt:     Hunt{Weight: 3, Rank: 6, Duplicates: 3, ManyClients: true},
	}
	Lock = &Workload{
		Name:    "lock",
		Does:    "acquires locks, uses the resource that each protects, and releases them",
		Detects: "two holders of one lock; fencing tokens that fail to increase",
		Model:   modeltable.Lock,
		Healthy: AfterWait,
		Hunt:    Hunt{Weight: 2, Rank: 8, Duplicates: 1},
	}
	Bank = &Workload{
		Name:       "bank",
		Does:       "transfers money between accounts and reads all balances",
		Detects:    "partial or lost transfers that change the total; stale balances",
		Model:      modeltable.Bank,
		Instead:    TxnBank,
		InsteadFor: "transfers in transactions",
		Heartbeat:  SharedData,
		Hunt:       Hunt{Weight: 2, Rank: 10},
	}
	IDs = &Workload{
		Name:    "unique-ids",
		Does:    "requests IDs",
		Detects: "duplicate IDs",
		Model:   modeltable.IDs,
		Healthy: AfterWait,
		Hunt:    Hunt{Weight: 2, Rank: 9, ManyClients: true},
	}
	Log = &Workload{
		Name:      "log",
		Does:      "appends unique values to one log and reads it by offset",
		Detects:   "lost or duplicated entries, gaps, and offsets that are reused or decrease",
		Model:     modeltable.Log,
		Payloads:  true,
		Heartbeat: SharedData,
		Hunt:      Hunt{Weight: 4, Rank: 5, Duplicates: 3, ReadsEverything: true},
	}
	AtomicCommit = &Workload{
		Name:    "atomic-commit",
		Does:    "commits transactions across nodes; in a quarter of them, one participant must vote no",
		Detects: "participants that disagree, reverse a decision, never decide, or ignore the votes",
		Model:   modeltable.AtomicCommit,
		Hunt:    Hunt{Weight: 40, Rank: 3},
	}
	ListAppend = &Workload{
		Name:      "list-append",
		Does:      "runs transactions of one to six reads and appends on lists",
		Detects:   "every isolation anomaly; the best first choice for a database",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 22, Rank: 4, Duplicates: 4, ManyClients: true},
	}
	RWRegister = &Workload{
		Name:      "rw-register",
		Does:      "runs transactions of one to six reads and writes on registers",
		Detects:   "fewer isolation anomalies than list-append, but needs no append operation",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 11},
	}
	LongFork = &Workload{
		Name:      "long-fork",
		Does:      "runs transactions that append to one list or read three",
		Detects:   "two readers that see two writes in opposite orders (G-nonadjacent)",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 14},
	}
	WriteSkew = &Workload{
		Name:      "write-skew",
		Does:      "runs transactions that read two lists and append to one of them",
		Detects:   "write skew (G2-item), which snapshot isolation allows",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 13},
	}
	TxnLock = &Workload{
		Name:      "txn-lock",
		Does:      "runs transactions that read a register and then write it",
		Detects:   "lost updates",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 16},
	}
	Monotonic = &Workload{
		Name:      "monotonic",
		Does:      "runs transactions that read one list or append to it",
		Detects:   "stale reads, and clients that see less than they saw before",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 15},
	}
	TxnBank = &Workload{
		Name:      "txn-bank",
		Does:      "runs transactions that append to two lists or read five",
		Detects:   "readers that see only half of a transaction (fractured read)",
		Model:     modeltable.Transactions,
		Heartbeat: OwnKeys,
		Hunt:      Hunt{Weight: 1, Rank: 12},
	}
	KV = &Workload{
		Name:          "kv",
		Does:          "gets, puts and deletes keys, reads ranges and past revisions, and runs conditional transactions",
		Detects:       "results that contradict the order of revisions; ranges that are no snapshot; stale reads",
		Model:         modeltable.KV,
		Optional:      []history.Kind{kv.Compact},
		Removal:       kv.Delete,
		AlwaysDeletes: true,
		OptIn:         true,
		Heartbeat:     SharedData,
		Hunt:          Hunt{Weight: 20, Rank: 17, Duplicates: 2, Deletes: 1, ManyClients: true, Ages: true},
	}
	Watch = &Workload{
		Name:      "watch",
		Does:      "runs the kv workload while half of the clients watch keys and prefixes",
		Detects:   "events that are missed, repeated, reordered or split; wrong progress; watches that stall",
		Model:     modeltable.Watch,
		FinalRead: kv.Get,
		OptIn:     true,
		Hunt:      Hunt{Weight: 24, Rank: 18, ManyClients: true, Ages: true},
	}
	Lease = &Workload{
		Name:    "lease",
		Does:    "grants keys with a TTL, renews them for a while, and reads them",
		Detects: "keys that expire early, never expire, or come back",
		Model:   modeltable.Lease,
		OptIn:   true,
		Hunt:    Hunt{Weight: 6, Rank: 19, ManyClients: true},
	}
)

// These workloads are not among All, because they need no client.
var (
	Drivers = &Workload{
		Name:    driverrun.Workload,
		Does:    "runs the system's own load and check",
		Detects: "only what those check themselves",
		Model:   modeltable.Drivers,
		Load:    ByDrivers,
	}
	None = &Workload{
		Name:  driverrun.NoLoad,
		Model: modeltable.Drivers,
		Load:  Unloaded,
	}
)
