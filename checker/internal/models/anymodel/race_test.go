package anymodel

import (
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/checker/internal/corpus"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
)

// Whoever is first, the verdicts are Porcupine's: of several objects at a time, with the
// searches beside it from the start.
func TestRace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var objects []*object
		var want []search.Verdict
		for range rapid.IntRange(1, 3).Draw(t, "objects") {
			h := corpus.Shape{
				Object:     rapid.SampledFrom(corpus.Objects).Draw(t, "object"),
				Clients:    rapid.IntRange(2, 4).Draw(t, "clients"),
				Operations: rapid.IntRange(2, 40).Draw(t, "operations"),
				Busy:       0.5,
				Unknown:    rapid.SampledFrom([]float64{0, 0.05}).Draw(t, "unknown"),
			}.Make(rapid.Uint64().Draw(t, "seed"), rapid.Bool().Draw(t, "legal"))
			h.Model.Partition = nil
			objects = append(objects, newObject(Problem{Model: h.Model, Operations: h.Operations, ReadOnly: h.ReadOnly, Never: h.Unknown}))
			said := search.Invalid
			if porcupine.CheckOperations(h.Model, h.Operations) {
				said = search.Valid
			}
			want = append(want, said)
		}
		compete(t.Context(), objects, All, Budget{Budget: court.Budget{MemoryBytes: 1 << 30}, Witness: time.Minute}, 0)
		for i, o := range objects {
			if o.verdict != want[i] {
				t.Fatalf("object %d of %d is %s (%v), Porcupine says %s", i, len(objects), o.verdict, o.err, want[i])
			}
		}
	})
}
