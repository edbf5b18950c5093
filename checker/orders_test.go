package checker

import (
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/checker/internal/corpus"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// checkOrders replays each order through the model, and compares its length with that of Porcupine's longest. The
// operations must have distinct Metadata.
func checkOrders(t *rapid.T, model porcupine.Model, operations []porcupine.Operation, options Options) {
	options.Budget.Witness = time.Minute
	result := CheckOperations(t.Context(), model, operations, options)
	partitions := [][]porcupine.Operation{operations}
	if model.Partition != nil {
		partitions = model.Partition(operations)
	}
	if len(result.Orders) != len(partitions) {
		t.Fatalf("%d orders for %d partitions", len(result.Orders), len(partitions))
	}
	model.Partition = nil
	isKnown := func(o porcupine.Operation) bool { return options.Unknown == nil || !options.Unknown(o.Output) }
	for i, order := range result.Orders {
		state, left := model.Init(), slices.Clone(partitions[i])
		for _, o := range order {
			at := slices.IndexFunc(left, func(other porcupine.Operation) bool { return other.Metadata == o.Metadata })
			if at < 0 {
				t.Fatalf("%v is not of the partition, or is repeated in %v", o, order)
			}
			left = slices.Delete(left, at, at+1)
			if slices.ContainsFunc(left, func(other porcupine.Operation) bool { return other.Return < o.Call && isKnown(other) }) {
				t.Fatalf("%v comes before an operation that had returned, in %v", o, order)
			}
			var possible bool
			if possible, state = model.Step(state, o.Input, o.Output); !possible {
				t.Fatalf("the model refuses %v in %v", o, order)
			}
		}
		if got, want := xslices.Count(order, isKnown), longestByPorcupine(model, partitions[i], isKnown); got != want {
			t.Fatalf("%+v: the order has %d operations, Porcupine's %d: %v", options, got, want, order)
		}
	}
}

// longestByPorcupine returns the most operations that count in any of Porcupine's partial orders.
func longestByPorcupine(model porcupine.Model, operations []porcupine.Operation, counts func(porcupine.Operation) bool) (longest int) {
	_, info := porcupine.CheckOperationsVerbose(model, operations, 0)
	for _, order := range slices.Concat(info.PartialLinearizationsOperations()...) {
		longest = max(longest, xslices.Count(order, counts))
	}
	return longest
}

func TestOrdersAreValidAndLongest(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := corpus.Shape{
			Object:     rapid.SampledFrom(corpus.Objects).Draw(t, "object"),
			Clients:    rapid.IntRange(2, 4).Draw(t, "clients"),
			Operations: rapid.IntRange(2, 30).Draw(t, "operations"),
			Busy:       0.5,
		}.Make(rapid.Uint64().Draw(t, "seed"), rapid.Bool().Draw(t, "legal"))
		for i := range h.Operations {
			h.Operations[i].Metadata = i
		}
		for _, options := range []Options{{}, {Engine: Porcupine}, {Engine: Search}, {Engine: Search, ReadOnly: h.ReadOnly}} {
			checkOrders(t, h.Model, h.Operations, options)
		}
	})
}

func TestOrdersOfValidHistoriesWithUnknownOutcomes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		shape := corpus.Shape{Object: rapid.SampledFrom(corpus.Objects).Draw(t, "object"), Clients: 3, Operations: 15, Busy: 0.5, Unknown: 0.2}
		h := shape.Make(rapid.Uint64().Draw(t, "seed"), true)
		for i := range h.Operations {
			h.Operations[i].Metadata = i
		}
		for _, engine := range []Engine{Porcupine, Search} {
			checkOrders(t, h.Model, h.Operations, Options{Engine: engine, ReadOnly: h.ReadOnly, Unknown: h.Unknown})
		}
	})
}
