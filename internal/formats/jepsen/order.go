package jepsen

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

const latest = 1 << 62 // nanoseconds; no run is longer

// A stamp is the :time of an event.
type stamp struct {
	value int64
	unit  unit
}

type unit uint8

const (
	noTime      unit = iota
	nanoseconds      // an integer
	fraction         // the bits of a float64
)

func (s stamp) float() float64 {
	if s.unit == fraction {
		return math.Float64frombits(uint64(s.value))
	}
	return float64(s.value)
}

func (s stamp) compare(t stamp) int {
	if s.unit == fraction || t.unit == fraction {
		return cmp.Compare(s.float(), t.float())
	}
	return cmp.Compare(s.value, t.value)
}

// A moment is the time of an event.
type moment struct {
	time               int64
	of                 int32 // a record, or an event of the nemesis
	unit               unit
	completes, nemesis bool
}

func (m *moment) stamp() stamp { return stamp{m.time, m.unit} }

// clientMoments yields the moments that are not the nemesis's, in order.
func (p *pairing) clientMoments(yield func(moment) bool) {
	for i := range p.moments.len {
		if m := p.moments.at(i); !m.nemesis && !yield(*m) {
			return
		}
	}
}

// A clock makes times of events that are in their true order. Jepsen's times
// may be coarse, and they may go back, because they are taken before an event
// gets its place in the history. So no event is earlier than the one before it, and
// where a completion stands before an invocation of the same time, the latter is a
// nanosecond later.
type clock struct {
	now       time.Duration
	completed bool // something was, at now
}

func (c *clock) read(m *moment) time.Duration {
	now := c.now + 1
	if m.unit == nanoseconds {
		now = max(c.now, time.Duration(m.time))
	}
	if now > c.now {
		c.completed = false
	}
	if !m.nemesis && !m.completes && c.completed {
		now, c.completed = now+1, false
	}
	c.now, c.completed = now, c.completed || m.completes
	return now
}

// A disorder describes how the times of clients' events disagree with the order of lines.
type disorder struct {
	line int // where :time first goes back
	// impossible is the first line that completes an operation earlier than a line before its
	// invocation. Jepsen cannot write that: it takes that time after placing the invocation.
	impossible int
	// unsortable: an event has no time, the times of one process go back, or an operation is
	// pending where they do. Otherwise the file consists of logs that are each in order.
	unsortable bool
	// overtaken: an invocation is earlier than the invocation before it.
	overtaken  bool
	step, span float64 // the longest step back, and the range of all times
}

func (p *pairing) goesBack() bool {
	var previous stamp
	for i := range p.moments.len {
		if m := p.moments.at(i); !m.nemesis && m.unit != noTime {
			if m.stamp().compare(previous) < 0 {
				return true
			}
			previous = m.stamp()
		}
	}
	return false
}

func (p *pairing) disorder() (d disorder) {
	var previous, invoked, highest stamp
	lowest := math.Inf(1)
	pending := map[int32]stamp{} // the highest time up to each invocation that is completed later
	ofProcess := map[int]stamp{}
	for m := range p.clientMoments {
		now, r := m.stamp(), p.records.at(int(m.of))
		if m.unit == noTime {
			d.unsortable = true
			continue
		}
		line := r.line
		if m.completes {
			line = r.completed
		}
		if now.compare(previous) < 0 {
			d.line, d.step = cmp.Or(d.line, line), max(d.step, previous.float()-now.float())
			d.unsortable = d.unsortable || len(pending) > 0
		}
		d.unsortable = d.unsortable || now.compare(ofProcess[r.process]) < 0
		previous, ofProcess[r.process], lowest = now, now, min(lowest, now.float())
		if now.compare(highest) > 0 {
			highest = now
		}
		if !m.completes || r.uninvoked {
			d.overtaken, invoked = d.overtaken || now.compare(invoked) < 0, now
			if r.completed != 0 {
				pending[m.of] = highest
			}
		}
		if m.completes {
			if now.compare(pending[m.of]) < 0 {
				d.impossible = cmp.Or(d.impossible, line)
			}
			delete(pending, m.of)
		}
	}
	d.span = highest.float() - lowest
	return d
}

// chooseOrder decides whether lines or times give the order of events.
func (p *pairing) chooseOrder() (byTime bool, note string, err error) {
	if !p.goesBack() {
		return false, "", nil
	}
	switch d := p.disorder(); {
	case !d.unsortable && (d.impossible != 0 || d.overtaken || p.unindexed && d.step > d.span/10):
		return true, fmt.Sprintf(":time goes back on line %d, as in logs that were joined client by client. Events were ordered by :time, which assumes that all clients used one clock.", d.line), nil
	case d.impossible != 0 && p.unindexed:
		return false, "", &textfile.LineError{Line: d.impossible, Err: fmt.Errorf(
			":time contradicts the order of lines (it first goes back on line %d), so the order of events is unknown; sort the lines by :time if all clients used one clock, or remove :time if the lines are in order", d.line)}
	case d.impossible != 0 || p.unindexed:
		return false, fmt.Sprintf(":time goes back on line %d. Events were taken in the order of their lines.", d.line), nil
	}
	return false, "", nil
}

// sortByTime orders the moments by their times. Times that are not nanoseconds become ranks.
func (p *pairing) sortByTime(inexact bool) {
	sorted := make([]moment, p.moments.len)
	for i := range sorted {
		sorted[i] = *p.moments.at(i)
		if sorted[i].unit == noTime && i > 0 { // of the nemesis
			sorted[i].time, sorted[i].unit = sorted[i-1].time, sorted[i-1].unit
		}
	}
	slices.SortStableFunc(sorted, func(a, b moment) int { return a.stamp().compare(b.stamp()) })
	rank := int64(0)
	for i, m := range sorted {
		if i == 0 || m.stamp().compare(sorted[i-1].stamp()) > 0 {
			rank++
		}
		if inexact || m.unit == fraction {
			m.time = rank
		}
		*p.moments.at(i) = m
	}
}

// schedule gives each call its times, and returns what the nemesis did.
func (p *pairing) schedule(byTime bool) (events []history.Event, untimed bool) {
	for i := 0; i < p.moments.len && !untimed; i++ {
		untimed = !p.moments.at(i).nemesis && p.moments.at(i).unit != nanoseconds
	}
	if byTime {
		p.sortByTime(untimed)
	}
	var c clock
	faults := nemesis{begun: map[string]time.Duration{}, open: map[string]int{}}
	free := map[int]time.Duration{} // since when each process without invocations is idle
	for i := range p.moments.len {
		m := p.moments.at(i)
		if byTime { // events of the same time stay concurrent
			c.now = max(c.now, time.Duration(m.time))
		} else {
			c.read(m)
		}
		if m.nemesis {
			faults.add(p.faults[m.of], c.now)
			continue
		}
		switch r := p.records.at(int(m.of)); {
		case !m.completes:
			r.invoke = c.now
		case r.uninvoked:
			r.invoke, r.complete = min(free[r.process], c.now), c.now
			free[r.process] = c.now + 1
		default:
			r.complete = c.now
		}
	}
	for _, state := range p.processes {
		if state.open >= 0 {
			p.records.at(state.open).complete = c.now
		}
	}
	if byTime || p.uninvoked > 0 {
		order := p.all()
		slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(p.records.at(int(a)).invoke, p.records.at(int(b)).invoke) })
		p.order = order
	}
	p.moments = blocks[moment]{}
	faults.finish()
	return faults.events, untimed || p.uninvoked > 0
}

// finalPhase returns when the reads marked :final? begin, or history.Never. An ordinary read
// may be stale, so the phase begins after the last of those.
func (c *calls) finalPhase() (begins time.Duration, note string) {
	begins = history.Never
	ordinary := time.Duration(-1) // the last invocation of an ordinary read
	first := 0                    // the line of the first final operation
	for i := range c.records.len {
		switch r := c.nth(i); {
		case r.final:
			first = cmp.Or(first, r.line)
			if r.invoke > ordinary {
				begins = min(begins, r.invoke)
			}
		case r.outcome == history.OK && needsValue(r.f):
			begins, ordinary = history.Never, r.invoke
			if first != 0 {
				note = fmt.Sprintf("Operations marked :final? from line %d to line %d count as ordinary ones, because an ordinary read follows them.", first, r.line)
			}
		}
	}
	return begins, note
}

// withFinalPhase adds the final phase to events that name no phases. Jepsen's final
// reads come after recovery, so they must reflect everything before them.
func withFinalPhase(events []history.Event, begins time.Duration) []history.Event {
	if begins == history.Never || slices.ContainsFunc(events, func(e history.Event) bool { return e.Type == history.PhaseBegins }) {
		return events
	}
	at, _ := slices.BinarySearchFunc(events, begins+1, func(e history.Event, t time.Duration) int { return cmp.Compare(e.Time, t) })
	return slices.Insert(events, at,
		history.Event{Time: begins, Type: history.PhaseBegins, Phase: history.Recovery},
		history.Event{Time: begins, Type: history.PhaseBegins, Phase: history.Final})
}
