package transactions

import (
	"context"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An attribution says which write each read saw. That turns a history with repeated values into one without,
// which the rest of the package can check. The history has a level if some attribution has it.
//
// The search attributes one read after another, and checks each time without the reads that are left. Leaving
// out reads cannot refute a level, so it gives up on a choice as soon as that check fails.
type attribution struct {
	*parsed
	level     string
	questions []question
	chosen    map[subject]site
	// effort is how many transactions the search may still check.
	effort int
	// names are the anomalies that have refuted the level for some choices.
	names map[anomaly.Name]bool
}

// A subject is a read of a register, or the nth occurrence of a value in a list.
type subject struct {
	read site
	keyValue
	nth int
}

// A question is which of several writes a subject shows.
type question struct {
	subject
	answers []site
}

func (p *parsed) attribution(ctx context.Context, level string, effort int) *attribution {
	a := &attribution{parsed: p, level: level, effort: effort, chosen: map[subject]site{}, names: map[anomaly.Name]bool{}}
	asked := map[subject]bool{}
	ask := func(s subject, answers []site) {
		if len(answers) == 1 {
			a.chosen[s] = answers[0]
		} else if len(answers) > 1 && !asked[s] {
			asked[s], a.questions = true, append(a.questions, question{s, answers})
		}
	}
	for t, steps := range p.steps {
		if ctx.Err() != nil || effort < len(p.steps) {
			a.effort = 0
			break
		}
		for i, s := range steps {
			elements, isList := listed(s)
			if s.does != reads || !p.hasReads[t] {
				continue
			} else if !isList {
				ask(subject{read: site{t, i}}, p.sources(site{t, i}, scopeOf(level)))
			}
			for _, element := range p.subjects(s.key, elements) {
				ask(element, p.writers[element.keyValue])
			}
		}
	}
	return a
}

// subjects returns the subjects of a list's elements. A value that occurs more often than it was appended
// repeats its last subject.
func (p *parsed) subjects(key string, elements []string) (all []subject) {
	count := map[string]int{}
	for _, value := range elements {
		element := keyValue{key, value}
		all = append(all, subject{keyValue: element, nth: min(count[value], len(p.writers[element])-1)})
		count[value]++
	}
	return all
}

// scopeOf returns the order of transactions that a level respects.
func scopeOf(level string) scope {
	if level == history.Causal {
		return sessions
	}
	return scope(max(slices.Index(serializable, level), slices.Index(ofSnapshots, level), 0))
}

// decide returns the levels that some attribution has, if one has the search's level. Otherwise it reports whether
// none has.
func (a *attribution) decide(ctx context.Context) (held set, refuted bool) { return a.answer(ctx, 0) }

// answer tries the answers to the questions from the given one on.
func (a *attribution) answer(ctx context.Context, next int) (held set, refuted bool) {
	a.effort -= len(a.operations)
	if a.effort < 0 || ctx.Err() != nil {
		return 0, false
	}
	known := a.check(ctx, a.questions[next:])
	switch {
	case known.refuted.has(a.level):
		return 0, true
	case next == len(a.questions) && known.holds(a.level):
		return everyLevel &^ known.open &^ known.refuted, false
	case next == len(a.questions):
		return 0, false
	}
	q := a.questions[next]
	defer delete(a.chosen, q.subject)
	refuted = true
	for _, write := range q.answers {
		if a.isTaken(q.subject, write) {
			continue
		}
		a.chosen[q.subject] = write
		held, impossible := a.answer(ctx, next+1)
		if held != 0 {
			return held, false
		}
		refuted = refuted && impossible
	}
	return 0, refuted
}

// isTaken reports whether an append is the answer for an earlier occurrence of a list's element.
func (a *attribution) isTaken(s subject, write site) bool {
	for s.nth--; s.nth >= 0; s.nth-- {
		if a.chosen[s] == write {
			return true
		}
	}
	return false
}

// neverWritten is a value that differs from every uniqueValue.
const neverWritten = "-1"

// unique returns the history with unique values, and without the reads that open questions are about.
func (a *attribution) unique(open []question) []history.Operation {
	isOpen := xslices.Set(open, func(q question) subject { return q.subject })
	return a.rewrite(a.everyone(), func(at site, s step) (value string, keep bool) {
		if s.does != reads {
			return at.uniqueValue(), true
		}
		subjects := []subject{{read: at}}
		elements, isList := listed(s)
		if isList {
			subjects = a.subjects(s.key, elements)
		}
		values := make([]string, len(subjects))
		for i, subject := range subjects {
			if write, written := a.chosen[subject]; written {
				values[i] = write.uniqueValue()
			} else {
				values[i] = neverWritten
				if isOpen[subject] {
					return "", false
				}
			}
		}
		value = strings.Join(values, ",")
		if isList {
			value = "[" + value + "]"
		}
		return value, true
	})
}

// check returns the levels that the answers so far leave possible.
func (a *attribution) check(ctx context.Context, open []question) (known levels) {
	h, err := observe(model.Pointers(a.unique(open)))
	if err != nil {
		return levels{open: everyLevel}
	}
	place := slices.Index(history.Isolation, a.level)
	if a.level == history.RepeatableRead { // see demand
		place = slices.Index(history.Isolation, history.Serializable)
	}
	h.claimed, h.needed = 1<<place, implied[place]
	_ = h.judge(ctx, &known) // what it could not decide stays open
	known.open |= everyLevel &^ h.needed
	for name := range h.refuted {
		a.names[name] = a.names[name] || policy.Refutes(name, a.level)
	}
	return known
}

// typical has an anomaly for each level that refutes no weaker one.
var typical = map[string]anomaly.Name{
	history.ReadUncommitted: anomaly.G0, history.ReadCommitted: anomaly.G1c, history.MonotonicAtomicView: anomaly.Vanished,
	history.ReadAtomic: anomaly.FracturedRead, history.Causal: anomaly.CausalityViolation,
	history.SnapshotIsolation: anomaly.GSingle, history.RepeatableRead: anomaly.G2Item, history.Serializable: anomaly.G2Item,
	history.StrongSessionSnapshot: anomaly.GSingle.InSessions(), history.StrongSessionSerializable: anomaly.G2Item.InSessions(),
	history.StrongSnapshot: anomaly.GSingle.InRealTime(), history.StrictSerializable: anomaly.G2Item.InRealTime(),
}

// name returns an anomaly that refuted the level in the search, and that says no more than that the level
// is refuted. Different attributions may have different anomalies.
func (a *attribution) name() anomaly.Name {
	most := refutedBy(typical[a.level])
	for _, name := range anomaly.All {
		if a.names[name] && refutedBy(name)&^most == 0 {
			return name
		}
	}
	return typical[a.level]
}
