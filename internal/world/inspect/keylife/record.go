package keylife

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A medium is where bytes were seen. Each has its own formats.
type medium uint8

const (
	inFile medium = iota
	betweenNodes
	withClient
)

// A record is the bytes of consecutive events that may be parts of one message or entry.
type record struct {
	events []*Event
	ends   []int // of each event's data
	medium medium
	// request is the record that last went the other way, if this is the first since then. Its reply is the inverse.
	request, reply *record
	finalName      string // of a file
	reached        bool   // some of a message was received

	data []byte
	decoded
	binary   bool
	keys     []occurrence
	readable bool   // a value of any key was recognized
	doubtful []Item // followed values that are there, but in a field that does not seem to hold values
}

func (r *record) first() *Event { return r.events[0] }
func (r *record) last() *Event  { return r.events[len(r.events)-1] }
func (r *record) size() int     { return r.ends[len(r.ends)-1] }

// eventAt returns the event that completes the first n bytes, and how many of them it has.
func (r *record) eventAt(n int) (*Event, int) {
	i, _ := slices.BinarySearch(r.ends, n)
	return r.events[i], n - r.ends[i] + len(r.events[i].data)
}

// takeData returns the data of all events, which then share its memory.
func (r *record) takeData() []byte {
	if len(r.events) == 1 {
		return r.first().data
	}
	data := make([]byte, 0, r.size())
	for _, e := range r.events {
		data = append(data, e.data...)
		e.data = data[len(data)-len(e.data):]
	}
	return data
}

// continuedBy reports whether an event of the same kind and object may have the rest of the record.
func (r *record) continuedBy(e *Event) bool {
	const bufferUnit, pause = 512, 100 * time.Millisecond
	last := r.last()
	switch {
	case e.Kind != Send && e.Offset != last.Offset+last.Size:
		return false
	case e.Kind == Read || e.Time == last.Time || last.Size%bufferUnit == 0:
		return true
	case r.reply != nil || e.Text != "" || e.Time-last.Time > pause:
		return false
	}
	return bytes.HasSuffix(last.data, []byte("\r\n\r\n")) || isLaterLine(last.Stack, e.Stack)
}

// isLaterLine reports whether two stacks differ only in that the second has got further in its innermost function.
func isLaterLine(a, b []Frame) bool {
	return len(a) > 0 && len(b) > 0 && a[0].Function == b[0].Function && a[0].Line < b[0].Line && slices.Equal(a[1:], b[1:])
}

// join sorts the events by time, and returns the records of those that have data.
func join(events []*Event) (records []*record) {
	sortByTime(events)
	type source struct {
		object any
		kind   Kind
	}
	latest, names := map[source]*record{}, map[any]string{}
	for _, e := range events {
		if e.Kind == Rename {
			names[e.Object] = e.Name
		}
		if e.Kind == Receive && e.Message.record != nil {
			e.Message.record.reached = true
		}
		if len(e.data) == 0 {
			continue
		}
		r := latest[source{e.Object, e.Kind}]
		if r != nil && r.continuedBy(e) {
			r.ends = append(r.ends, r.size()+len(e.data))
		} else {
			r = &record{ends: []int{len(e.data)}, medium: mediumOf(e)}
			records = append(records, r)
			if request := latest[source{e.Reverse, Send}]; request != nil && request.reply == nil && request.request == nil {
				r.request, request.reply = request, r
			}
		}
		r.events = append(r.events, e)
		e.record = r
		if e.Object != nil {
			latest[source{e.Object, e.Kind}] = r
		}
	}
	for _, r := range records {
		if r.medium == inFile {
			r.finalName = cmp.Or(names[r.first().Object], r.first().Name)
		}
	}
	return records
}

// sortByTime puts the arrivals of datagrams in their places. They are recorded in advance.
func sortByTime(events []*Event) {
	slices.SortStableFunc(events, func(a, b *Event) int { return cmp.Compare(a.Time, b.Time) })
}

func mediumOf(e *Event) medium {
	switch {
	case e.Kind != Send:
		return inFile
	case e.Node == cluster.Clients || e.Name == cluster.Clients:
		return withClient
	}
	return betweenNodes
}
