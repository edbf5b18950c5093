package episode

import "cmp"

// A Dimension is one of the things that an episode chooses.
type Dimension int

// The dimensions, in the order of an episode's word.
const (
	ByVictims Dimension = iota
	ByOutage
	BySecondFault
	ByMoment
	ByMeanwhile
	ByReturn
	Dimensions
)

func (d Dimension) String() string {
	return [...]string{"victims", "outage", "second fault", "moment", "meanwhile", "return"}[d]
}

// A Choice is one value of a dimension.
type Choice struct {
	Dimension Dimension
	Name      string
}

// Choices returns the episode's choice in each dimension.
func (e Episode) Choices() (choices [Dimensions]Choice) {
	names := [Dimensions]string{
		string(e.Victims),
		cmp.Or(e.Outage, "none"),
		cmp.Or(e.With, "none"),
		string(cmp.Or(e.Moment, "recovered")),
		string(cmp.Or(e.Meanwhile, "few")),
		string(cmp.Or(e.Return, "serve")),
	}
	for d, name := range names {
		choices[d] = Choice{Dimension(d), name}
	}
	return choices
}

// A Pair is two choices, in the order of their dimensions.
type Pair [2]Choice

// Pairs returns all pairs of the episode's choices.
func (e Episode) Pairs() (pairs []Pair) {
	choices := e.Choices()
	for i, first := range choices {
		for _, second := range choices[i+1:] {
			pairs = append(pairs, Pair{first, second})
		}
	}
	return pairs
}
