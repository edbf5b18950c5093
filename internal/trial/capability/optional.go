package capability

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// MaxDeletes is the limit of harness.Trial.Deletes. More deletes than writes would find nothing to delete.
const MaxDeletes = 50

// DeletingWorkloads names the workloads that can delete data, for an error message.
func DeletingWorkloads() string {
	names := workloadtable.Names(func(w *workloadtable.Workload) bool { return w.Removal != "" })
	return "the " + plural.And(names) + " workloads"
}

// A Deleter has the method of a workloads.RegisterDeleter, with or without CompareAndSet.
type Deleter interface {
	Delete(ctx context.Context, key string) error
}

// A Creator has the method of a workloads.RegisterCreator, with or without CompareAndSet.
type Creator interface {
	CreateRegisterIfAbsent(ctx context.Context, key string, value int64) (created bool, err error)
}

// A declarer is a workloads.AnyClient that says which optional operations it has.
type declarer interface{ Implements(history.Kind) bool }

// A KeyDeleter is a workloads.KVClient that can delete.
type KeyDeleter interface {
	DeleteKey(ctx context.Context, key string) (kv.Result, error)
}

// A remover has the method of a workloads.SetRemover.
type remover interface {
	RemoveFromSet(ctx context.Context, element int64) error
}

// Optional returns the optional operations that a client of the workload has, apart from those
// that the target lacks.
func Optional(client any, workload string, lacks []history.Kind) (kinds []history.Kind) {
	row := workloadtable.Of(workload)
	if _, cannotSwap := OnlyReadsAndWrites(client); slices.Contains(row.Optional, history.CompareAndSet) && !cannotSwap {
		kinds = append(kinds, history.CompareAndSet)
	}
	if slices.Contains(row.Optional, history.CreateIfAbsent) && creates(client) {
		kinds = append(kinds, history.CreateIfAbsent)
	}
	if kind := row.Removal; kind != "" && removes(client, kind) && !Inherited(client, workload) {
		kinds = append(kinds, kind)
	}
	return slices.DeleteFunc(kinds, func(kind history.Kind) bool { return slices.Contains(lacks, kind) })
}

// creates reports whether the client offers history.CreateIfAbsent. One that declares even a kind that does not exist
// may have been written before that operation was.
func creates(client any) bool {
	if _, typed := client.(ReadWriter); typed {
		_, ok := client.(Creator)
		return ok && !inherits(client, "CreateRegisterIfAbsent", "Read", "Write")
	}
	general, ok := client.(declarer)
	return ok && general.Implements(history.CreateIfAbsent) && !general.Implements("no-such-operation")
}

// Inherited reports whether the client has the method that deletes data in the workload only through an embedded value,
// and so may not mean to offer it.
func Inherited(client any, workload string) bool {
	switch workloadtable.Of(workload).Removal {
	case history.Delete:
		_, deletes := client.(Deleter)
		return deletes && inherits(client, "Delete", "Read", "Write")
	case history.Remove:
		_, removes := client.(remover)
		return removes && inherits(client, "RemoveFromSet", "Add", "Elements")
	}
	return false
}

// removes reports whether the client has a workload's Removal. As in the workloads, its own methods
// take precedence over those of a workloads.AnyClient.
func removes(client any, kind history.Kind) bool {
	if _, typed := client.(ReadWriter); typed && kind == history.Delete {
		_, ok := client.(Deleter)
		return ok
	}
	if _, ok := client.(remover); ok && kind == history.Remove {
		return true
	}
	general, ok := client.(declarer)
	if kind == kv.Delete { // which a general client need not declare, because it can decline the request
		_, typed := client.(KeyDeleter)
		return typed || ok
	}
	return ok && general.Implements(kind)
}
