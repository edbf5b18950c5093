package capability

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Removals has the optional operation that deletes data, for each workload that has one.
var Removals = map[string]history.Kind{"register": history.Delete, "set": history.Remove}

// A Deleter has the method of a workloads.RegisterDeleter, with or without CompareAndSet.
type Deleter interface {
	Delete(ctx context.Context, key string) error
}

// A remover has the method of a workloads.SetRemover.
type remover interface {
	RemoveFromSet(ctx context.Context, element int64) error
}

// Optional returns the optional operations that a client of the workload has, apart from those
// that the target lacks.
func Optional(client any, workload string, lacks []history.Kind) (kinds []history.Kind) {
	if _, cannotSwap := OnlyReadsAndWrites(client); workload == "register" && !cannotSwap {
		kinds = append(kinds, history.CompareAndSet)
	}
	if kind, ok := Removals[workload]; ok && removes(client, kind) {
		kinds = append(kinds, kind)
	}
	return slices.DeleteFunc(kinds, func(kind history.Kind) bool { return slices.Contains(lacks, kind) })
}

// removes reports whether the client has one of Removals. As in the workloads, its own methods
// take precedence over those of a workloads.AnyClient.
func removes(client any, kind history.Kind) bool {
	if _, typed := client.(ReadWriter); typed && kind == history.Delete {
		_, ok := client.(Deleter)
		return ok
	}
	if _, ok := client.(remover); ok && kind == history.Remove {
		return true
	}
	general, ok := client.(interface{ Implements(history.Kind) bool })
	return ok && general.Implements(kind)
}
