package typedmodel

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A piece is an operation as the model's Partition returns it, which may split, rewrite, drop or invent operations.
type piece struct {
	porcupine.Operation
	source source
}

// A source is the index of the operation that a piece was made from.
type source int

const noSource source = -1

// partition returns the model's partitions, in the order of their sources.
func (m model) partition(operations []porcupine.Operation) (parts [][]piece, err error) {
	defer catch(&err)
	operations = slices.Clone(operations)
	for i := range operations {
		operations[i].Metadata = source(i)
	}
	switch {
	case m.Partition != nil:
		parts = traced(m.Partition(slices.Clone(operations)), operations)
	case m.PartitionEvent != nil:
		for _, events := range m.PartitionEvent(eventsOf(operations)) {
			parts = append(parts, must(paired(events, operations)))
		}
	default:
		parts = traced([][]porcupine.Operation{operations}, operations)
	}
	parts = slices.DeleteFunc(parts, func(part []piece) bool { return len(part) == 0 })
	slices.SortStableFunc(parts, func(a, b []piece) int {
		return slices.CompareFunc(a, b, func(a, b piece) int { return cmp.Compare(a.source, b.source) })
	})
	return parts, nil
}

// traced finds the source of each operation by its Metadata, or else by its times.
func traced(parts [][]porcupine.Operation, given []porcupine.Operation) [][]piece {
	byCall := map[int64][]source{}
	for i, o := range given {
		byCall[o.Call] = append(byCall[o.Call], source(i))
	}
	sourceOf := func(o porcupine.Operation) source {
		if s, ok := o.Metadata.(source); ok {
			return s
		}
		candidates := byCall[o.Call]
		for _, s := range candidates {
			if given[s].Return == o.Return && (given[s].ClientId == o.ClientId || len(candidates) == 1) {
				return s
			}
		}
		return noSource
	}
	return xslices.Map(parts, func(part []porcupine.Operation) []piece {
		return xslices.Map(part, func(o porcupine.Operation) piece { return piece{o, sourceOf(o)} })
	})
}

// eventsOf returns the calls and returns in the order of time, with calls first at the same instant. The Id is the
// operation's index.
func eventsOf(operations []porcupine.Operation) (events []porcupine.Event) {
	for i, o := range operations {
		events = append(events, porcupine.Event{ClientId: o.ClientId, Kind: porcupine.CallEvent, Value: o.Input, Id: i, Metadata: o.Metadata})
	}
	for i, o := range operations {
		events = append(events, porcupine.Event{ClientId: o.ClientId, Kind: porcupine.ReturnEvent, Value: o.Output, Id: i, Metadata: o.Metadata})
	}
	at := func(e porcupine.Event) int64 {
		if e.Kind == porcupine.CallEvent {
			return operations[e.Id].Call
		}
		return operations[e.Id].Return
	}
	slices.SortStableFunc(events, func(a, b porcupine.Event) int { return cmp.Compare(at(a), at(b)) })
	return events
}

// paired makes a piece of each call and its return. As in Porcupine, an event's position is its time.
func paired(events []porcupine.Event, given []porcupine.Operation) (part []piece, err error) {
	open := map[int]int{} // indices of part, by Id
	for at, e := range events {
		i, isOpen := open[e.Id]
		if isOpen == (e.Kind == porcupine.CallEvent) {
			return nil, fmt.Errorf("the events with Id %d are not one call and then one return", e.Id)
		}
		if isOpen {
			part[i].Output, part[i].Return = e.Value, int64(at)
			delete(open, e.Id)
			continue
		}
		p := piece{porcupine.Operation{ClientId: e.ClientId, Input: e.Value, Call: int64(at)}, noSource}
		if s, ok := e.Metadata.(source); ok {
			p.source = s
		} else if e.Id >= 0 && e.Id < len(given) && given[e.Id].ClientId == e.ClientId {
			p.source = source(e.Id)
		}
		open[e.Id] = len(part)
		part = append(part, p)
	}
	if len(open) > 0 {
		return nil, fmt.Errorf("%d calls in a partition have no return", len(open))
	}
	return part, nil
}

// standIn chooses an output with which Partition keeps an operation whose own is lost. It returns false if there is
// none, or if the partition depends on the choice.
func (m model) standIn(o porcupine.Operation, outputs []any) (any, bool) {
	var kept []porcupine.Operation
	var first int // the number of partitions of kept[0]
	for _, output := range outputs {
		o.Output = output
		parts, err := m.partition([]porcupine.Operation{o})
		if err == nil && len(parts) > 0 {
			kept = append(kept, o)
			first = cmp.Or(first, len(parts))
		}
	}
	if len(kept) == 0 {
		return nil, false
	}
	parts, err := m.partition(kept)
	return kept[0].Output, err == nil && len(parts) == first
}
