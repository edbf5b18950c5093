package mix

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// deckSize is the number of choices in a dimension among which each option occurs at least once.
const deckSize = 48

// A draw holds what the choices of one seed depend on, and records them.
type draw struct {
	index, firstSeed uint64
	random           *rand.Rand // for the details, which the scheduler does not track
	learned          knowledge
	choices          map[string]string // the option of each dimension
	dealt            map[string]uint64 // the cards that the hunt has used in each dimension
	avoided          []identity.Kind   // of events that the seed must not have
}

func newDraw(index, seed uint64, learned knowledge, dealt map[string]uint64) *draw {
	return &draw{
		index:     index,
		firstSeed: seed - index,
		random:    newRandom(seed),
		learned:   learned,
		choices:   map[string]string{},
		dealt:     dealt,
	}
}

func (d *draw) seed() uint64 { return d.firstSeed + d.index }

// A dealer lets the seeds draw in their order, so that each gets the same cards however many run in parallel.
type dealer struct {
	dealt map[string]uint64 // as in draw
	turns sync.Map          // from an index to a channel that is closed when the seed before it has drawn
}

func (d *dealer) turn(index uint64) chan struct{} {
	turn, _ := d.turns.LoadOrStore(index, make(chan struct{}))
	return turn.(chan struct{})
}

// await waits for a seed's turn, which lasts until done is called.
func (d *dealer) await(ctx context.Context, index uint64) (done func(), err error) {
	if index > 0 {
		select {
		case <-d.turn(index):
			d.turns.Delete(index)
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return func() { close(d.turn(index + 1)) }, nil
}

// A choice is one option of one dimension.
type choice struct{ dimension, option string }

// These are the options of a dimension that a seed either has or lacks.
var (
	mostSeeds       = []option[bool]{{value: true, weight: 3}, {value: false, weight: 1}}
	aThirdOfSeeds   = []option[bool]{{value: false, weight: 2}, {value: true, weight: 1}}
	aQuarterOfSeeds = []option[bool]{{value: false, weight: 3}, {value: true, weight: 1}}
)

// deal returns the seed's option in a dimension, or the zero value if there are no options.
//
// The seeds that have this dimension take their options from a shuffled deck, so that chance starves none. It has one card
// of each option, and the rest is shared by weight and by what earlier trials have gained. The hunt's first deck
// begins with the heaviest option, followed by all the others.
func deal[T any](d *draw, dimension string, options []option[T]) (value T) {
	if len(options) == 0 {
		return value
	}
	size := max(deckSize, len(options))
	round, position := d.dealt[dimension]/uint64(size), d.dealt[dimension]%uint64(size)
	d.dealt[dimension]++

	// All seeds of a round build the same deck, unless the hunt has learned something in between.
	stream := 1 + uint64(crc32.ChecksumIEEE([]byte(dimension)))
	random := rand.New(rand.NewPCG(d.firstSeed+round*deckSize, stream))
	shares := xslices.Map(options, func(o option[T]) float64 {
		favor := d.learned.favor[choice{dimension, fmt.Sprint(o.value)}]
		return float64(o.weight) * cmp.Or(favor, 1)
	})
	deck := fill(oneCardEach(random, options), size, shares)
	if round == 0 {
		spread(random, deck[len(options):])
	} else {
		spread(random, deck)
	}
	value = options[deck[position]].value
	d.choices[dimension] = fmt.Sprint(value)
	return value
}

// oneCardEach returns the indexes of the options: the heaviest first, and the others in a random order that tends to follow
// their weights.
func oneCardEach[T any](random *rand.Rand, options []option[T]) []int {
	cards := xslices.Indices[int](len(options))
	order := xslices.Map(options, func(o option[T]) float64 { return random.ExpFloat64() / float64(o.weight) })
	heaviest := slices.MaxFunc(cards, func(i, j int) int { return cmp.Compare(options[i].weight, options[j].weight) })
	order[heaviest] = 0
	slices.SortStableFunc(cards, func(i, j int) int { return cmp.Compare(order[i], order[j]) })
	return cards
}

// fill adds cards until the deck has a size. Each is of the option that is owed most of its share.
func fill(deck []int, size int, shares []float64) []int {
	owed := slices.Clone(shares)
	perCard := xslices.Total(shares) / float64(size)
	for len(deck) < size {
		most := slices.Index(owed, slices.Max(owed))
		deck = append(deck, most)
		owed[most] -= perCard
	}
	return deck
}

// spread shuffles cards so that those of each option are about evenly spaced, because many hunts end within a deck.
func spread(random *rand.Rand, cards []int) {
	type placed struct {
		card int
		at   float64
	}
	total, seen := map[int]float64{}, map[int]float64{}
	for _, card := range cards {
		total[card]++
	}
	places := xslices.Map(cards, func(card int) placed {
		seen[card]++
		return placed{card, (seen[card] - random.Float64()) / total[card]}
	})
	slices.SortStableFunc(places, func(a, b placed) int { return cmp.Compare(a.at, b.at) })
	for i, p := range places {
		cards[i] = p.card
	}
}

// A yield is what one trial has chosen, reached and cost.
type yield struct {
	choices map[string]string
	states  []int32 // numbered from 0
	cost    float64
}

func meanCost(trials []yield) float64 {
	return xslices.Sum(trials, func(trial yield) float64 { return trial.cost }) / float64(len(trials))
}

// favors returns a factor for the weight of each choice that the trials have made. Each state is worth the same, and
// the trials that reached it share that, so rare states count most. A choice is favored if its trials earned more
// for their cost than the others did. The factor is bounded, because a bug need not lead through a new state.
func favors(trials []yield, states int) map[choice]float64 {
	const (
		mostFavor   = 2
		priorTrials = 2 // each choice starts with that many average trials
	)
	visitors := make([]float64, states)
	for _, trial := range trials {
		for _, state := range trial.states {
			visitors[state]++
		}
	}
	earned, spent := map[choice]float64{}, map[choice]float64{} // in units of an average trial
	usualCost := meanCost(trials)
	for _, trial := range trials {
		gain := xslices.Sum(trial.states, func(state int32) float64 { return 1 / visitors[state] })
		for dimension, option := range trial.choices {
			c := choice{dimension, option}
			earned[c] += gain * float64(len(trials)) / float64(max(states, 1))
			spent[c] += trial.cost / usualCost
		}
	}
	factors := map[choice]float64{}
	for c := range earned {
		profit := (earned[c] + priorTrials) / (spent[c] + priorTrials)
		factors[c] = clamp(math.Sqrt(profit), 1.0/mostFavor, mostFavor)
	}
	return factors
}
