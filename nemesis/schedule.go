package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// maxFaults bounds a plan, which is kept in memory. At DefaultInterval, it lasts for four days.
const maxFaults = 250_000

// CheckDuration returns an error if the schedule cannot be planned for a faults phase of this
// length, because it would have too many faults. A trial calls it before it starts the cluster.
func (s Schedule) CheckDuration(duration time.Duration) error {
	s.picks = s.ownWords()
	interval := cmp.Or(s.Interval, DefaultInterval)
	if interval < 0 {
		return fmt.Errorf("nemesis: the fault interval must be positive, got %v", interval)
	}
	var faults int64
	if slices.ContainsFunc(s.picks, func(p pick) bool { return !p.independent() }) {
		faults = min(int64(duration/interval), maxFaults)
		if slices.ContainsFunc(s.picks, pick.inBackground) && slices.ContainsFunc(s.picks, func(p pick) bool { return !p.independent() && !p.inBackground() }) {
			faults *= 2
		}
		if faults >= maxFaults {
			return fmt.Errorf("nemesis: one fault every %v for %v exceeds the limit of %d faults; use a longer interval or a shorter duration", interval, duration, maxFaults)
		}
	}
	for _, p := range s.picks {
		if p.Every == 0 {
			continue
		}
		if faults += min(int64(duration/p.Every), maxFaults); faults >= maxFaults {
			return fmt.Errorf("nemesis: %s for %v exceeds the limit of %d faults; use a longer every= or a shorter duration", p.word, duration, maxFaults)
		}
	}
	return nil
}

// planSlots plans the words that share the interval. The duration is divided into one slot a fault,
// of random lengths; each fault begins with its slot and leaves a gap at the
// slot's end, or may reach into the next slots if faults overlap. Shapes that
// these nodes do not allow are left out, and reported as skipped.
func (s Schedule) planSlots(nodes []cluster.Node, roles *roleLayout, duration time.Duration, rng *rand.Rand) (faults []fault, skipped []history.Event) {
	interval := cmp.Or(s.Interval, DefaultInterval)
	decks, skipped := s.decks(nodes, roles)
	if len(decks) == 0 || duration <= 0 {
		return nil, skipped
	}

	shares := make([]float64, max(1, int(duration.Round(interval)/interval)))
	var sum float64
	for i := range shares {
		if i%len(decks) == 0 { // a new round
			rng.Shuffle(len(decks), func(i, j int) { decks[i], decks[j] = decks[j], decks[i] })
		}
		f := decks[i%len(decks)].deal(rng)
		f.number = i + 1
		f.order = shuffled(rng, nodes)
		faults = append(faults, f)

		shares[i] = uniform(rng, 0.4, 1.2)
		if f.shape.Leader {
			shares[i] = uniform(rng, 1.2, 1.7)
		}
		sum += shares[i]
	}

	var begin float64 // in shares
	for i := range faults {
		shortest, longest := 0.35, 0.85 // of the slot
		if shape := faults[i].shape; shape.Leader || shape.Follower {
			shortest = 0.7 // an election, or a lease, and time for what comes after it
		}
		if s.Overlap {
			shortest, longest = 2*shortest, 2*longest
		}
		length := shares[i] * uniform(rng, shortest, longest)
		at := func(share float64) time.Duration {
			return min(time.Duration(share/sum*float64(duration)), duration).Truncate(time.Microsecond)
		}
		faults[i].begin, faults[i].end = at(begin), at(begin+length)
		if f := &faults[i]; f.Length != 0 {
			f.end = endAfter(f.begin, f.Length, duration, rng)
		}
		begin += shares[i]
	}
	waitFromTheBeginning(faults)
	return faults, skipped
}

// waitFromTheBeginning moves those faults that wait for the same moment so far ahead that
// the first one waits from the beginning: the moment may come only once.
func waitFromTheBeginning(faults []fault) {
	ahead := map[history.Moment]time.Duration{}
	for i := range faults {
		f := &faults[i]
		if f.moment == noMoment {
			continue
		}
		if _, known := ahead[f.moment]; !known {
			ahead[f.moment] = f.begin
		}
		f.begin -= ahead[f.moment]
		f.end -= ahead[f.moment]
	}
}

// shuffled returns a copy of the items in a random order.
func shuffled[T any](rng *rand.Rand, items []T) []T {
	items = slices.Clone(items)
	rng.Shuffle(len(items), func(i, j int) { items[i], items[j] = items[j], items[i] })
	return items
}

func uniform(rng *rand.Rand, low, high float64) float64 {
	return low + (high-low)*rng.Float64()
}

// A deck deals the faults of one family. Two of three aim at the leader, if
// there are both sorts: what is wrong with a system shows most where it changes
// hands. Of each pile, all are dealt before one is dealt again.
type deck struct {
	piles [2][]card // at the leader, others
	left  [2][]card
	dealt int
}

type card struct {
	injection
	shape Shape
	modes []Mode
}

// decks returns one deck a family, without the shapes that these nodes do not
// allow.
func (s Schedule) decks(nodes []cluster.Node, roles *roleLayout) (decks []*rotation, skipped []history.Event) {
	var tooLarge []int // of skipped
	for _, family := range s.families() {
		var d rotation
		for _, p := range s.picks {
			if p.family.Name != family {
				continue
			}
			for _, shape := range p.shapes {
				if err := p.possible(shape, nodes, roles); err != nil {
					if len(nodes) < shape.AtLeast {
						tooLarge = append(tooLarge, len(skipped))
					}
					skipped = append(skipped, history.Event{
						Type: history.Skip, Family: family, Shape: shape.Name, Reason: err.Error(),
					})
					continue
				}
				pile := 1
				if shape.Leader && p.family.On != history.OnMembers { // whose shapes are too different
					pile = 0
				}
				for _, c := range roles.place(p, shape, nodes) {
					d.add(c, pile)
				}
			}
		}
		if len(d.turns) > 0 {
			decks = append(decks, &d)
		}
	}
	sumUp(skipped, tooLarge, len(nodes))
	return decks, skipped
}

// sumUp gives the shapes that need more nodes one reason, if they are many: a reader of a
// trial with one node would else be told of a dozen.
func sumUp(skipped []history.Event, tooLarge []int, nodes int) {
	const few = 2
	if len(tooLarge) <= few {
		return
	}
	for _, i := range tooLarge {
		skipped[i].Reason = fmt.Sprintf("a %d-node cluster is too small", nodes)
	}
}

func (d *deck) deal(rng *rand.Rand) fault {
	i := d.dealt % 3 / 2
	d.dealt++
	if len(d.piles[i]) == 0 {
		i = 1 - i
	}
	if len(d.left[i]) == 0 {
		d.left[i] = shuffled(rng, d.piles[i])
	}
	top := d.left[i][0]
	d.left[i] = d.left[i][1:]
	f := fault{injection: top.injection, shape: top.shape}
	if len(top.modes) > 0 {
		mode := top.modes[0]
		if len(top.modes) > 1 {
			mode = top.modes[rng.IntN(len(top.modes))]
		}
		f.mode = mode.Name
		if mode.Draw != nil {
			f.Effect = mode.Draw(rng)
		}
	}
	f.applyOptions(rng)
	return f
}
