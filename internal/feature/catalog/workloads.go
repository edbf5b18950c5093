package catalog

// A Workload describes what clients do and what the check of their history can find.
type Workload struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Detects     string `json:"detects,omitempty"`
}

// WorkloadOf describes the workload with the given name. A custom workload has only a name.
func WorkloadOf(name string) Workload {
	text := workloads[name]
	return Workload{Name: name, Description: text.does, Detects: text.detects}
}

var workloads = map[string]struct{ does, detects string }{
	"register": {
		"reads, writes and compare-and-sets integers under a changing set of keys",
		"any linearizability violation, such as a stale read, lost commit or double swap",
	},
	"drivers": {
		"runs the system's own load and check",
		"only what those check themselves",
	},
	"set": {
		"adds unique elements to one set and occasionally reads all of it",
		"exactly which acknowledged elements were lost; stale and phantom reads",
	},
	"counter": {
		"increments one counter and reads it",
		"increments that were lost or applied twice; stale reads",
	},
	"queue": {
		"enqueues and dequeues unique elements, and drains every queue at the end",
		"elements that were lost, duplicated, reordered or never enqueued",
	},
	"lock": {
		"acquires locks, uses the resource that each protects, and releases them",
		"two holders of one lock; fencing tokens that fail to increase",
	},
	"kv": {
		"gets, puts and deletes keys, reads ranges and past revisions, and runs conditional transactions",
		"results that contradict the order of revisions; ranges that are no snapshot; stale reads",
	},
	"watch": {
		"runs the kv workload while half of the clients watch keys and prefixes",
		"events that are missed, repeated, reordered or split; wrong progress; watches that stall",
	},
	"lease": {
		"grants keys with a TTL, renews them for a while, and reads them",
		"keys that expire early, never expire, or come back",
	},
	"bank": {
		"transfers money between accounts and reads all balances",
		"partial or lost transfers that change the total; stale balances",
	},
	"unique-ids": {
		"requests IDs",
		"duplicate IDs",
	},
	"log": {
		"appends unique values to one log and reads it by offset",
		"lost or duplicated entries, gaps, and offsets that are reused or decrease",
	},
	"atomic-commit": {
		"commits transactions across nodes; in a quarter of them, one participant must vote no",
		"participants that disagree, reverse a decision, never decide, or ignore the votes",
	},
	"list-append": {
		"runs transactions of one to six reads and appends on lists",
		"every isolation anomaly; the best first choice for a database",
	},
	"rw-register": {
		"runs transactions of one to six reads and writes on registers",
		"fewer isolation anomalies than list-append, but needs no append operation",
	},
	"long-fork": {
		"runs transactions that append to one list or read three",
		"two readers that see two writes in opposite orders (G-nonadjacent)",
	},
	"write-skew": {
		"runs transactions that read two lists and append to one of them",
		"write skew (G2-item), which snapshot isolation allows",
	},
	"txn-lock": {
		"runs transactions that read a register and then write it",
		"lost updates",
	},
	"monotonic": {
		"runs transactions that read one list or append to it",
		"stale reads, and clients that see less than they saw before",
	},
	"txn-bank": {
		"runs transactions that append to two lists or read five",
		"readers that see only half of a transaction (fractured read)",
	},
}
