package verdicts

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

// A feature is a property of a workload that a defect or a guarantee needs.
type feature int

const (
	plainReads feature = 1 << iota
	replicaReads
	replicated
	readBack
	accounted
	deletes
	repeatable
	severalKeys
	sessions
	registers
	counters
	sets
	isolation
	ordered
	distinct
)

// reasons say why a combination does not apply to a workload that lacks the feature.
var reasons = map[feature]string{
	plainReads:   "every operation is an update",
	replicaReads: "nothing reads from a replica",
	replicated:   "each node has its own data",
	readBack:     "the final operations do not only read, so they cannot be repeated",
	accounted:    "no final read shows which updates were kept",
	deletes:      "nothing is deleted",
	repeatable:   "applying an update twice in a row changes nothing",
	severalKeys:  "each update changes one key",
	sessions:     "the data is not a register, set, counter or key-value store",
	registers:    "the data is not a register",
	counters:     "the data is not a counter",
	sets:         "the data is not a set",
	ordered:      "only deadlines are checked, and not the order of operations",
	distinct:     "reads show sums, and not which updates they contain",
	isolation:    "there are no transactions with an isolation level",
}

// A workload describes one of workloads.All, or a variant of it.
type workload struct {
	name      string
	variant   func() harness.Workload
	features  feature
	revisions bool
	duplicate anomaly.Name // what reading an update twice is called
	// A claim that allows stale reads or lost commits must also allow what they cause in this workload.
	ofStale, ofLoss []string
}

func (w workload) has(f feature) bool { return w.features&f == f }

// lacks returns why the workload does not have the features, or "" if it does.
func (w workload) lacks(f feature) string {
	missing := f &^ w.features
	return reasons[missing&-missing]
}

func (w workload) showsSums() bool { return w.has(accounted) && !w.has(distinct) }

func (w workload) build() (harness.Workload, error) {
	if w.variant != nil {
		return w.variant(), nil
	}
	return workloads.ByName(w.name)
}

const (
	stored    = ordered | distinct | plainReads | replicaReads | replicated | readBack | accounted
	keyValues = stored | sessions | deletes | severalKeys
)

var matrixWorkloads = []workload{
	{name: "register", features: stored | sessions | registers},
	{
		name:     "register with deletes",
		features: stored | sessions | registers | deletes,
		variant:  func() harness.Workload { return workloads.Register{DeletePercent: 20, CompareAndSetPercent: -1} },
	},
	{name: "set", features: stored | sessions | sets | repeatable},
	{
		name:     "set with removes",
		features: stored | sessions | sets | deletes,
		variant:  func() harness.Workload { return workloads.Set{RemovePercent: 20} },
	},
	{name: "counter", features: stored&^distinct | sessions | counters | repeatable, duplicate: anomaly.WrongCount},
	{name: "queue", features: ordered | distinct | replicated | accounted | deletes | repeatable, ofStale: []string{"out of order"}},
	{name: "lock", features: ordered | replicated},
	{name: "bank", features: stored&^distinct | isolation | severalKeys | repeatable},
	{name: "unique-ids", features: ordered | replicated},
	{name: "log", features: stored | repeatable, duplicate: anomaly.AppendedTwice, ofStale: []string{"gap"}, ofLoss: []string{"gap"}},
	{name: "atomic-commit", features: ordered | plainReads | severalKeys},
	transactions("list-append", repeatable|severalKeys),
	transactions("rw-register", severalKeys),
	transactions("long-fork", repeatable),
	transactions("write-skew", repeatable),
	transactions("txn-lock", 0),
	transactions("monotonic", repeatable),
	transactions("txn-bank", repeatable|severalKeys),
	{name: "kv", features: keyValues},
	{name: "kv with revisions", features: keyValues, revisions: true, variant: func() harness.Workload { return &workloads.KV{} }},
	{name: "watch", features: keyValues&^readBack | repeatable, revisions: true},
	{name: "lease", features: plainReads | replicaReads | replicated},
}

func transactions(name string, features feature) workload {
	return workload{
		name:      name,
		features:  stored | isolation | features,
		duplicate: anomaly.DuplicateElements,
		ofStale:   anomaly.OfIsolation(),
		ofLoss:    anomaly.OfIsolation(),
	}
}
