package sequential

import (
	"math/rand/v2"
	"testing"

	"github.com/rashomon-io/rashomon/checker/internal/models/register"
)

// Jepsen's registers have five values.
func TestReplicasWithFewValues(t *testing.T) {
	h := replicas(rand.New(rand.NewPCG(1, 1)), 2000, 10, 3, false)
	for i := range h.Operations {
		for _, v := range []*register.Value{&h.Operations[i].From, &h.Operations[i].To} {
			if *v > register.Nothing {
				*v = 1 + register.Value(scatter(uint64(*v))%5)
			}
		}
	}
	order, found := wholeOf(h).guess(t.Context(), narrowBeams)
	if !found || len(order) != len(h.Operations) {
		t.Fatalf("the beam ordered %d of %d operations", len(order), len(h.Operations))
	}
	held, last := make([]register.Value, len(h.Values)), map[int32]int32{}
	for _, i := range order {
		o := h.Operations[i]
		if o.Observes() && o.From != held[o.Register] || i < last[o.Session] {
			t.Fatalf("operation %d is out of place: %+v", i, o)
		}
		last[o.Session] = i
		if o.Writes() {
			held[o.Register] = o.To
		}
	}
}

// Whatever order a beam finds must be one, also with compare-and-sets and unknown outcomes.
func TestBeamAgreesWithAllOrders(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 4))
	for range 2000 {
		h := random(r)
		if _, found := wholeOf(h).guess(t.Context(), narrowBeams); found && !explained(h.Operations) {
			t.Fatalf("the beam found an order of %+v", h)
		}
	}
}
