package mix

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

var letters = []option[string]{{"rare", 1}, {"usual", 80}, {"other", 19}, {"none", 0}}

// dealAll returns the options of consecutive seeds.
func dealAll(firstSeed uint64, seeds int, learned knowledge) (dealt []string) {
	used := map[string]uint64{}
	for index := range uint64(seeds) {
		dealt = append(dealt, deal(newDraw(index, firstSeed+index, learned, used), "letter", letters))
	}
	return dealt
}

func count(dealt []string) map[string]int {
	counts := map[string]int{}
	for _, name := range dealt {
		counts[name]++
	}
	return counts
}

func TestEveryOptionHasItsTurn(t *testing.T) {
	orders := map[string]bool{}
	for firstSeed := uint64(1); firstSeed < 100; firstSeed++ {
		dealt := dealAll(firstSeed, 3*deckSize, knowledge{})
		if dealt[0] != "usual" || len(count(dealt[:len(letters)])) != len(letters) {
			t.Fatalf("from seed %d, the first options are %q", firstSeed, dealt[:len(letters)])
		}
		for deck := range slices.Chunk(dealt, deckSize) {
			if got, want := count(deck), map[string]int{"usual": 38, "other": 8, "rare": 1, "none": 1}; !maps.Equal(got, want) {
				t.Fatalf("from seed %d, a deck has %v, want %v", firstSeed, got, want)
			}
		}
		for half := range slices.Chunk(dealt[deckSize:], deckSize/2) {
			if got := count(half)["other"]; got < 3 || got > 5 {
				t.Fatalf("from seed %d, half a deck has %d of an option's 8 cards", firstSeed, got)
			}
		}
		orders[strings.Join(dealt, " ")] = true
	}
	if len(orders) < 99 {
		t.Errorf("99 hunts have only %d different orders", len(orders))
	}
}

func TestSeedsWithoutADimensionUseNoneOfItsCards(t *testing.T) {
	options, used := []option[string]{{"a", 50}, {"b", 1}, {"c", 1}}, map[string]uint64{}
	var dealt []string
	for _, index := range []uint64{7, 20, 90} {
		dealt = append(dealt, deal(newDraw(index, 1+index, knowledge{}, used), "rare", options))
	}
	if len(count(dealt)) != len(options) {
		t.Errorf("got %q, want each option", dealt)
	}
}

func TestNewStatesAndLowCostsAreFavored(t *testing.T) {
	const common = 0
	for name, other := range map[string]func(i int32) yield{
		"new states": func(i int32) yield { return yield{states: []int32{common, 1 + i}, cost: 10} },
		"low cost":   func(int32) yield { return yield{states: []int32{common, 1, 2, 3, 4, 5, 6, 7, 8}, cost: 1} },
	} {
		var trials []yield
		for i := range int32(8) {
			better := other(i)
			better.choices = map[string]string{"letter": "other"}
			trials = append(trials, better, yield{map[string]string{"letter": "usual"}, []int32{common}, 10})
		}
		dealt := count(dealAll(1, deckSize, knowledge{favor: favors(trials, 9)}))
		if dealt["other"] < 14 || dealt["usual"] < 20 || dealt["rare"] == 0 {
			t.Errorf("%s: a deck has %v", name, dealt)
		}
	}
}

func TestKnownAt(t *testing.T) {
	l := newLearner(&avoidance{})
	for index := range uint64(5000) {
		if n := knownAt(index); n > index*3/4 || index > 5 && (l.stages[n] == nil || n < min(index/2, mostKnown)) {
			t.Fatalf("the trial %d learns from %d", index, n)
		}
	}
}
