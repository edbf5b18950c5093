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

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/identity"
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
	return &draw{index, seed - index, newRandom(seed), learned, map[string]string{}, dealt, nil}
}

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
	random := rand.New(rand.NewPCG(d.firstSeed+round*deckSize, 1+uint64(crc32.ChecksumIEEE([]byte(dimension)))))
	deck, order, owed := make([]int, len(options), size), make([]float64, len(options)), make([]float64, len(options))
	for i, o := range options {
		deck[i], order[i] = i, random.ExpFloat64()/float64(o.weight)
		owed[i] = float64(o.weight) * cmp.Or(d.learned.favor[choice{dimension, fmt.Sprint(o.value)}], 1)
	}
	order[slices.MaxFunc(deck, func(i, j int) int { return cmp.Compare(options[i].weight, options[j].weight) })] = 0
	slices.SortStableFunc(deck, func(i, j int) int { return cmp.Compare(order[i], order[j]) })

	for card := xslices.Sum(owed, func(weight float64) float64 { return weight }) / float64(size); len(deck) < size; {
		most := slices.Index(owed, slices.Max(owed))
		deck, owed[most] = append(deck, most), owed[most]-card
	}
	if round == 0 {
		spread(random, deck[len(options):])
	} else {
		spread(random, deck)
	}
	value = options[deck[position]].value
	d.choices[dimension] = fmt.Sprint(value)
	return value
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

// favors returns a factor for the weight of each choice that the trials have made. Each state is worth the same, and
// the trials that reached it share that, so rare states count most. A choice is favored if its trials earned more
// for their cost than the others did. The factor is bounded, because a bug need not lead through a new state.
func favors(trials []yield, states int) map[choice]float64 {
	const mostFavor, priorTrials = 2, 2 // each choice starts with that many average trials
	visitors := make([]float64, states)
	for _, trial := range trials {
		for _, state := range trial.states {
			visitors[state]++
		}
	}
	earned, spent := map[choice]float64{}, map[choice]float64{}
	meanCost := xslices.Sum(trials, func(trial yield) float64 { return trial.cost }) / float64(len(trials))
	for _, trial := range trials {
		gain := xslices.Sum(trial.states, func(state int32) float64 { return 1 / visitors[state] })
		for dimension, option := range trial.choices {
			earned[choice{dimension, option}] += gain * float64(len(trials)) / float64(max(states, 1))
			spent[choice{dimension, option}] += trial.cost / meanCost
		}
	}
	for c := range earned {
		earned[c] = min(max(math.Sqrt((earned[c]+priorTrials)/(spent[c]+priorTrials)), 1.0/mostFavor), mostFavor)
	}
	return earned
}
