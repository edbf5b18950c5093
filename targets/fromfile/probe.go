package fromfile

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A probe describes a harness.Probe.
type probe struct {
	Steps       []step   `json:"steps" jsonschema:"steps that ask a node for its own state; each answers ok followed by any of term=N, leader=true|false, applied=N, hash=TEXT and group=NAME"`
	Interval    duration `json:"interval,omitempty" jsonschema:"time between samples (default: 500ms)"`
	DurableTerm *bool    `json:"durable_term,omitempty" jsonschema:"true if a node reports a term only after syncing it, so that none may decrease over a restart; false is the same as at the top of the file"`
	MaxLag      uint64   `json:"max_lag,omitempty" jsonschema:"number of entries that a replica of an idle cluster may stay behind (default: 0)"`
}

const probeFields = "term=N, leader=true|false, applied=N, hash=TEXT or group=NAME"

// addSteps adds the probe's steps, if there is a probe, to those that the file validates.
func (p *probe) addSteps(steps map[string]*step) error {
	if p == nil {
		return nil
	}
	if len(p.Steps) == 0 {
		return errors.New(`probe: missing key "steps"; add a list such as [{http: GET /status, answer: "ok applied={{.Reply.index}}"}]`)
	}
	for i := range p.Steps {
		steps[fmt.Sprint("probe: step ", i+1)] = &p.Steps[i]
	}
	return nil
}

// probe returns harness.Target.Probe.
func (s *system) probe() harness.Probe {
	if s.Probe == nil {
		return harness.Probe{}
	}
	durable := s.Probe.DurableTerm != nil && *s.Probe.DurableTerm
	return harness.Probe{Read: s.readState, Interval: time.Duration(s.Probe.Interval), DurableTerm: durable, MaxLag: s.Probe.MaxLag}
}

func (s *system) readState(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.NodeState, error) {
	a := s.newAsker(c)
	defer a.close()
	var state harness.NodeState
	givenBy := map[string]int{} // the step that gave each field
	for i := range s.Probe.Steps {
		words, err := a.ask(ctx, &s.Probe.Steps[i], s.question(c, node))
		if err != nil {
			return state, fmt.Errorf("step %d: %w", i+1, err)
		}
		for _, word := range words {
			name, err := setField(&state, word)
			if err != nil {
				return state, fmt.Errorf("step %d: %w", i+1, err)
			}
			if givenBy[name] != 0 {
				return state, fmt.Errorf("step %d: %s is given twice", i+1, name)
			}
			givenBy[name] = i + 1
		}
	}
	for _, pair := range [][2]string{{"term", "leader"}, {"applied", "hash"}} {
		if first, second := givenBy[pair[0]], givenBy[pair[1]]; first != 0 && second != 0 && first != second {
			return state, fmt.Errorf("%s and %s must come from the same step, because the node may change between two", pair[0], pair[1])
		}
	}
	return state, nil
}

// setField sets the field that a word such as term=3 names, and returns that name. An empty
// value is an error, because that is what a misspelled field of a reply yields.
func setField(state *harness.NodeState, word string) (name string, err error) {
	name, value, _ := strings.Cut(word, "=")
	known := true
	switch name {
	case "term":
		state.HasTerm = true
		state.Term, err = strconv.ParseUint(value, 10, 64)
	case "leader":
		state.HasLeader = true
		state.Leader, err = strconv.ParseBool(value)
	case "applied":
		state.HasApplied = true
		state.Applied, err = strconv.ParseUint(value, 10, 64)
	case "hash":
		state.Hash = value
	case "group":
		state.Group = value
	default:
		known = false
	}
	if !known || value == "" || err != nil {
		return name, fmt.Errorf("invalid word %.60q in the answer (want %s)", word, probeFields)
	}
	return name, nil
}

// sometimes returns harness.Target.Sometimes.
func (l logs) sometimes() map[string]*regexp.Regexp {
	if l.Sometimes == nil {
		return nil
	}
	patterns := make(map[string]*regexp.Regexp, len(l.Sometimes))
	for name, p := range l.Sometimes {
		patterns[name] = p.Regexp
	}
	return patterns
}

// find is the template function that returns the first group of the pattern's first match in
// the text, or the whole match if there is no group.
func find(pattern string, text any) (string, error) {
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return "", err
	}
	match := compiled.FindStringSubmatch(fmt.Sprint(text))
	if match == nil {
		return "", nil
	}
	return match[min(1, len(match)-1)], nil
}
