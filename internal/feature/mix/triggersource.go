package mix

import (
	"math/rand/v2"
	"regexp"

	"github.com/rashomon-io/rashomon/internal/execution/triggers"
)

// A triggerSource has the log patterns that faults can wait for.
type triggerSource struct {
	moments  []*regexp.Regexp // the target's hints
	elected  *regexp.Regexp   // may be nil
	learned  triggers.Set
	started  string   // the first line of a node that has started; may be empty
	takeover []string // lines that only new leaders have logged
}

func (s triggerSource) available() bool {
	return len(s.moments) > 0 || s.elected != nil || s.learned.Len() > 0
}

// choose returns the pattern of a random trigger, or "" if there is none. The learned lines together have the weight 5.
func (s triggerSource) choose(random *rand.Rand, momentsWeight int) string {
	var sources []option[string]
	if len(s.moments) > 0 {
		sources = append(sources, option[string]{s.moments[random.IntN(len(s.moments))].String(), momentsWeight})
	}
	if s.elected != nil {
		sources = append(sources, option[string]{s.elected.String(), 1})
	}
	if s.learned.Len() > 0 {
		sources = append(sources, option[string]{s.learned.Choose(random), 5})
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
