package keylife

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// crashRows limits the rows of each verb before a crash. Only the last maxAlike of the steps that look alike are shown.
var crashRows = map[Verb]int{received: 8, readBack: 6, stored: 6, dropped: 3, lost: 2, restarted: 1, stopped: 2}

const maxAlike = 2

// beforeCrash returns the last messages and files that a node read, and the last changes of its files.
func (t *Tape) beforeCrash() (steps []*step) {
	if t.full {
		return nil
	}
	sortByTime(t.events)
	events := t.events
	for len(events) > 0 && events[len(events)-1].Kind != Stop {
		events = events[:len(events)-1]
	}
	rows, alike, shown := map[Verb]int{}, map[string]int{}, map[*Event]bool{}
	for _, e := range slices.Backward(events) {
		s := crashStep(e)
		if s == nil || rows[s.verb] == crashRows[s.verb] {
			continue
		}
		isInput := s.verb == received || s.verb == readBack
		if isInput && (rows[restarted] > 0 || e.Message != nil && shown[e.Message]) {
			continue
		}
		shown[e.Message] = true
		kind := s.path() + s.peer
		if e.Kind == Receive && s.place == "" {
			const sizeClass = 16
			kind += fmt.Sprint(e.Message.Size / sizeClass)
		}
		alike[kind]++
		if alike[kind] > maxAlike || alike[kind] > 1 && s.verb == stored {
			continue
		}
		rows[s.verb]++
		if isInput {
			age := events[len(events)-1].Time - e.Time
			s.remark(fmt.Sprintf("%.1f ms before the crash", float64(age)/float64(time.Millisecond)))
		}
		steps = append(steps, s)
	}
	slices.Reverse(steps)
	for _, s := range steps {
		s.decodeAll()
	}
	return steps
}

// crashStep describes an event, or returns nil.
func crashStep(e *Event) *step {
	s := newStep(e, dropped)
	switch e.Kind {
	case Receive:
		s.verb, s.peer = received, e.Message.Node
		s.place = strings.TrimPrefix(e.Message.Text, "HTTP ")
		s.match = &match{record: &record{data: e.Message.data}}
		s.stack = e.Message.Stack
		s.remark(fmt.Sprintf("%d bytes, sent at %s", e.Message.Size, seconds(e.Message.Time)))
	case Read, Write:
		s.verb = stored
		if e.Kind == Read {
			s.verb = readBack
		}
		s.match = &match{record: &record{data: e.data}}
		s.remark(fmt.Sprintf("%d bytes at offset %d", e.Size, e.Offset))
	case Truncate:
		s.place += fmt.Sprintf(" truncated to %d bytes", e.Offset)
	case Remove:
		s.place += " " + e.Text
	case Damage:
		s.verb, s.place = lost, e.Text
	case Start:
		s.verb = restarted
	case Stop:
		s.verb, s.place = stopped, e.Text
	default:
		return nil
	}
	return s
}

// decodeAll makes a step show the start of its message, or the end of its part of a file.
func (s *step) decodeAll() {
	if s.match == nil {
		return
	}
	r := s.match.record
	r.decoded = decoder{keys: &keyIndex{}}.decode(r.data, 0)
	if s.verb != received {
		s.match.value = span{len(r.text), len(r.text)}
	}
}
