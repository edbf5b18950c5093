package jepsen

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	timeWords  = strings.Fields("time timestamp ts t stamp date datetime clock when at instant tick ticks start started begin began end ended finish finished")
	spanWords  = strings.Fields("latency duration took timeout rtt wait ttl delay")
	storeWords = strings.Fields("commit snapshot read version revision") // of a database's logical timestamps
)

// stampOf reads a value as a :time.
func stampOf(d datum) stamp {
	d = d.untagged()
	switch {
	case d.kind != integer:
		return inexactTime(d.text)
	case d.number < 0:
		return stamp{}
	}
	return stamp{d.number, nanoseconds}
}

// refuseHiddenTime returns an error if the history has no times, and an unknown field, taken as
// the time, would change the order of events or contradict it.
func (p *pairing) refuseHiddenTime(extras []*extra) error {
	if len(extras) == 0 && !p.unindexed || p.isTimed() {
		return nil
	}
	if err := p.refuseShuffledIndex(); err != nil {
		return err
	}
	named := func(x *extra) bool { return !x.notTime && x.isNamed(timeWords) && !x.isNamed(storeWords) }
	for _, x := range extras {
		grows := 2*x.changes > x.pairs && 2*x.pairs >= p.records.len
		bare := x.invocations == 0 && p.uninvoked == p.records.len && x.completions == p.records.len
		if x.notTime || x.isNamed(spanWords) || !grows && !named(x) {
			continue
		}
		end := x
		if x.completions == 0 { // as in start and end
			if i := slices.IndexFunc(extras, func(y *extra) bool { return named(y) && y.invocations == 0 && !y.isNamed(spanWords) }); i >= 0 {
				end = extras[i]
			}
		}
		if !p.reorders(x.name, end.name, named(x)) {
			continue
		}
		fix := "pass --field time=" + clip(x.name)
		switch {
		case end != x:
			fix += ",time=" + clip(end.name)
		case x.changes == 0 && !bare:
			fix = "give each invocation and completion its own time in that field and " + fix
		}
		return at(x.line, fmt.Errorf("the field %q looks like a time, and it disagrees with the order of lines; %s to order the events by it, or pass --field ignore=%s if the lines are in order",
			clip(x.name), fix, clip(x.name)))
	}
	return nil
}

// refuseShuffledIndex returns an error if each event has its own :index instead of a time, and the
// indexes order the events differently from the lines. Such a moment's time is its index plus one.
func (p *pairing) refuseShuffledIndex() error {
	trial, seen := pairing{calls: p.calls, unindexed: true}, map[int64]bool{}
	for m := range p.clientMoments {
		if m.unit != noTime || m.time <= 0 || seen[m.time] {
			return nil
		}
		seen[m.time], m.unit = true, nanoseconds
		trial.moments.add(m)
	}
	if byTime, _, err := trial.chooseOrder(); !byTime && err == nil {
		return nil
	}
	return at(trial.disorder().line, errors.New("the index disagrees with the order of lines; map that field as the time (--field time=index) to order the events by it, or pass --field ignore=index if the lines are in order"))
}

// refusePartialTime returns an error if times go back and some events have none, so that they cannot be sorted.
func (p *pairing) refusePartialTime() error {
	for m := range p.clientMoments {
		if m.unit == noTime {
			if !p.goesBack() {
				return nil
			}
			r := p.records.at(int(m.of))
			line := r.line
			if m.completes {
				line = r.completed
			}
			return at(line, errors.New("the event lacks the field that --field maps as the time, and the lines are not in the order of that field; give every event a time"))
		}
	}
	return nil
}

// isTimed reports whether most events of clients have a :time, and not all the same.
func (p *pairing) isTimed() bool {
	var first stamp
	timed, events, differ := 0, 0, false
	for m := range p.clientMoments {
		events++
		if m.unit == noTime {
			continue
		}
		timed++
		if timed == 1 {
			first = m.stamp()
		}
		differ = differ || m.stamp() != first
	}
	return differ && 2*timed > events
}

// reorders reports whether the fields of invocations and of completions behave like a clock, and
// would as :time not leave the events in the order of their lines. Unless they are named like a
// time, fields that only count the events of each process are no clock.
func (p *pairing) reorders(begin, end string, named bool) bool {
	trial := pairing{calls: p.calls, unindexed: p.unindexed}
	var d decoder
	last, firsts := map[int]stamp{}, map[stamp]bool{}
	counts := true
	for m := range p.clientMoments {
		d.reuse()
		r := p.records.at(int(m.of))
		now, other := stampOf(d.extra(r.invocation, begin)), stampOf(d.extra(r.completion, end))
		if now.unit == noTime || m.completes && other.unit != noTime {
			now = other
		}
		if now.unit == noTime {
			continue
		}
		before, known := last[r.process]
		if now.compare(before) < 0 && !named {
			return false
		}
		if !known {
			firsts[now] = true
		}
		counts = counts && (!known || now.float() == before.float()+1)
		last[r.process], m.time, m.unit = now, now.value, now.unit
		trial.moments.add(m)
	}
	if counts && !named && len(firsts) == 1 {
		return false
	}
	byTime, _, err := trial.chooseOrder()
	return byTime || err != nil
}
