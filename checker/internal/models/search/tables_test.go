package search

import (
	"math/rand/v2"
	"testing"
)

// collidingModel has a hash that several states share.
func collidingModel() *Model[int] {
	return &Model[int]{
		Equal: func(a, b int) bool { return a == b },
		Hash:  func(state int) uint64 { return uint64(state / 4) },
	}
}

type configurationKey struct {
	state, front int
	word         uint64
}

func TestSeenAgreesWithMapAcrossPages(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	s := seen[int]{model: collidingModel(), words: 2, certain: 2}
	want := map[configurationKey]bool{}
	for range 10 * pageSize {
		key := configurationKey{r.IntN(100), r.IntN(5), r.Uint64N(10)}
		if added := s.add(key.state, key.front, bitset{1, key.word}); added == want[key] {
			t.Fatalf("add(%v) = %t, with %d configurations", key, added, len(want))
		}
		want[key] = true
	}
	if len(s.pages) < 3 {
		t.Errorf("only %d pages were used", len(s.pages))
	}
}

func TestGenerationAgreesWithMapAfterClear(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	g := generation[int]{model: collidingModel(), words: 1, certain: 1, width: 1 << 20}
	for _, additions := range []int{10, 3000, 10, 3000} {
		want := map[configurationKey]bool{}
		for range additions {
			key := configurationKey{state: r.IntN(100), word: r.Uint64N(20)}
			g.add(key.state, bitset{key.word})
			want[key] = true
			if len(g.states) != len(want) {
				t.Fatalf("%d configurations after adding %v, want %d", len(g.states), key, len(want))
			}
		}
		g.clear()
	}
}
