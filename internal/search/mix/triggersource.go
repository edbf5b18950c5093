package mix

import (
	"math/rand/v2"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/search/triggers"
)

// A triggerSource has the log patterns that faults can wait for.
type triggerSource struct {
	moments  []*regexp.Regexp // the target's hints
	elected  *regexp.Regexp   // may be nil
	learned  triggers.Set
	started  string   // the first line of a node that has started; may be empty
	takeover []string // lines that only new leaders have logged
}

func newTriggerSource(target harness.Target, learned knowledge) triggerSource {
	return triggerSource{
		moments:  target.Moments,
		elected:  target.Elected,
		learned:  learned.triggers,
		started:  learned.started,
		takeover: learned.takeover,
	}
}

// These are the weights of the sources. That of the target's hints depends on the pattern.
const (
	electedWeight  = 1
	learnedWeight  = 5
	usualMoments   = 5
	favoredMoments = 30
)

func (s triggerSource) available() bool {
	return len(s.moments) > 0 || s.elected != nil || s.learned.Len() > 0
}

// choose returns the pattern of a random trigger, or "" if there is none.
func (s triggerSource) choose(random *rand.Rand, momentsWeight int) string {
	var sources []option[string]
	if len(s.moments) > 0 {
		sources = append(sources, option[string]{s.moments[random.IntN(len(s.moments))].String(), momentsWeight})
	}
	if s.elected != nil {
		sources = append(sources, option[string]{s.elected.String(), electedWeight})
	}
	if s.learned.Len() > 0 {
		sources = append(sources, option[string]{s.learned.Choose(random), learnedWeight})
	}
	return choose(random, sources)
}

// election returns the pattern of a line that a new leader logs, or "" if none is known.
func (s triggerSource) election(random *rand.Rand) string {
	if s.elected != nil {
		return s.elected.String()
	} else if len(s.takeover) > 0 {
		return s.takeover[random.IntN(len(s.takeover))]
	}
	return ""
}
