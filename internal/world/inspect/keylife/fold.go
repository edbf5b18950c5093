package keylife

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// maxRows limits the rows with values. Minor ones are shown only up to enoughRows.
	maxRows, enoughRows = 24, 14
	// maxVariants is how many different surroundings of a value get rows. If there are more, they have a counter or a clock.
	maxVariants = 3
	// together is how close the same steps of several nodes must be to share a row.
	together = 50 * time.Millisecond
	// mergeDistance is how many rows apart they may be.
	mergeDistance = 12
)

// fold reduces the steps to those that a reader needs.
func fold(steps []*step) (kept []*step, notes []string) {
	steps = merge(foldRepeats(steps), mergeNodes)
	steps = merge(steps, mergeItems)
	steps, omitted := choose(steps)
	if omitted > 0 {
		notes = append(notes, fmt.Sprintf("Less important rows left out: %d.", omitted))
	}
	return foldRestarts(steps), notes
}

// path identifies the code that took a step.
func (s *step) path() string { return fmt.Sprint(s.verb, withoutDigits(s.place), frames(s.stack)) }

func withoutDigits(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return '0' <= r && r <= '9' }), "")
}

// foldRepeats counts the steps that a node repeats, instead of listing them.
func foldRepeats(steps []*step) (kept []*step) {
	type kind struct {
		description, surroundings string
		call                      *Call
	}
	kinds, variants := make([]kind, len(steps)), map[kind]map[string]bool{}
	for i, s := range steps {
		k := kind{description: fmt.Sprint(s.path(), s.nodes, s.items, s.peer, s.receivers(), s.era, s.outdated, s.deleted, s.unsynced, s.notable, s.pinned), call: s.call}
		if variants[k] == nil {
			variants[k] = map[string]bool{}
		}
		kinds[i] = k
		variants[k][s.match.surroundings()] = true
	}
	firsts := map[kind]*step{}
	for i, s := range steps {
		k := kinds[i]
		if len(variants[k]) <= maxVariants && !s.minor {
			k.surroundings = s.match.surroundings()
		}
		first := firsts[k]
		if first == nil || len(s.items) == 0 {
			firsts[k] = s
			kept = append(kept, s)
		} else if s.time > max(first.time, first.lastTime) {
			first.repeats++
			first.lastTime = s.time
		}
	}
	return kept
}

// merge removes each step that absorb adds to one shortly before it.
func merge(steps []*step, absorb func(into, s *step) bool) (kept []*step) {
	for _, s := range steps {
		recent := kept[max(len(kept)-mergeDistance, 0):]
		for i, earlier := range slices.Backward(recent) {
			if earlier.time < s.time && earlier.enables(s) {
				recent = recent[i+1:]
				break
			}
		}
		i := slices.IndexFunc(recent, func(into *step) bool {
			return len(s.items) > 0 && s.time-into.time <= together && into.place == s.place && into.path() == s.path() && into.peer == s.peer &&
				into.completed == s.completed && (into.syncedAt-s.syncedAt).Abs() <= together &&
				into.unsynced == s.unsynced && slices.Equal(into.remarks, s.remarks) && absorb(into, s)
		})
		if i < 0 {
			kept = append(kept, s)
			continue
		}
		into := recent[i]
		into.pinned = into.pinned || s.pinned
		into.minor = into.minor && s.minor
		into.call = cmp.Or(into.call, s.call)
		into.syncedAt = max(into.syncedAt, s.syncedAt)
		into.lastTime = max(into.lastTime, s.lastTime)
	}
	return kept
}

// enables reports whether a step starts the node of a later one, or brings it the value. Their rows must stay in order.
func (s *step) enables(later *step) bool {
	if s.verb == restarted {
		return s.nodes[0] == later.nodes[0]
	}
	return slices.Equal(s.items, later.items) && slices.ContainsFunc(s.deliveries, func(d *delivery) bool { return d.to == later.nodes[0] })
}

// mergeNodes joins the same step of two nodes, or the same message to two nodes.
func mergeNodes(into, s *step) bool {
	sameNode := slices.Contains(into.nodes, s.nodes[0])
	switch {
	case !slices.Equal(into.items, s.items) || into.match.surroundings() != s.match.surroundings():
		return false
	case s.verb == sent && sameNode && len(into.nodes) == 1:
		into.deliveries = append(into.deliveries, s.deliveries...)
	case !sameNode && into.receivers() == s.receivers():
		into.nodes = append(into.nodes, s.nodes[0])
		slices.Sort(into.nodes)
	default:
		return false
	}
	into.repeats += s.repeats
	return true
}

// mergeItems joins the values of one message or file operation.
func mergeItems(into, s *step) bool {
	if into.time != s.time || !slices.Equal(into.nodes, s.nodes) || into.receivers() != s.receivers() || len(into.items) > maxItems {
		return false
	}
	into.items = slices.Compact(append(into.items, s.items...))
	if !s.minor || into.minor {
		into.match = s.match
	}
	return true
}

// The ranks of steps, from the most important one.
const (
	rankNotable = iota
	rankNewPath
	rankNewBytes
	rankNewNode
	rankRepeated
	rankMinor
)

// choose returns the most important steps with values, and all restarts.
func choose(steps []*step) (kept []*step, omitted int) {
	counts := map[string]int{}
	count := func(parts ...any) int {
		key := fmt.Sprint(parts...)
		counts[key]++
		return counts[key]
	}
	ranked := xslices.Filter(steps, func(s *step) bool { return len(s.items) > 0 })
	ranks := map[*step]int{}
	for _, s := range ranked {
		path := fmt.Sprint(s.path(), s.items, s.minor, s.outdated, s.deleted)
		newPath := count("path", path) == 1
		newNode := count("node", path, s.nodes, s.receivers()) == 1
		newBytes := count("bytes", path, s.match.surroundings()) == 1 && count("variants", path) <= maxVariants
		switch {
		case (s.notable || s.pinned) && count("notable", path) <= maxVariants:
			ranks[s] = rankNotable
		case s.minor && newPath && count("minor", s.path()) == 1:
			ranks[s] = rankNewNode
		case s.minor:
			ranks[s] = rankMinor
		case newPath || s.call != nil && count("call", *s.call) <= maxVariants:
			ranks[s] = rankNewPath
		case newBytes:
			ranks[s] = rankNewBytes
		case newNode:
			ranks[s] = rankNewNode
		default:
			ranks[s] = rankRepeated
		}
	}
	slices.Reverse(ranked) // later steps are nearer to the violation
	slices.SortStableFunc(ranked, func(a, b *step) int { return cmp.Compare(ranks[a], ranks[b]) })
	for i, s := range ranked {
		s.hidden = i >= maxRows || i >= enoughRows && ranks[s] >= rankRepeated
	}
	kept = xslices.Filter(steps, func(s *step) bool { return !s.hidden })
	return kept, len(steps) - len(kept)
}

// foldRestarts joins the restarts that have no other row between them.
func foldRestarts(steps []*step) (kept []*step) {
	var first *step
	for _, s := range steps {
		if s.verb != restarted || first == nil || first.verb != restarted {
			first = s
			kept = append(kept, s)
			continue
		}
		if s.place != first.place {
			first.repeats++
			first.lastTime = s.time
		}
		first.nodes = xslices.Distinct(append(first.nodes, s.nodes...))
		slices.Sort(first.nodes)
	}
	return kept
}
