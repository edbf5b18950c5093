package view

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// The limits and the geometry of a message diagram, in pixels.
const (
	maxMessages = 120
	maxHosts    = 16

	messageRowHeight = 16
	messageTop       = 30
	timeColumnWidth  = 110
	hostColumnWidth  = 80
	messageTextWidth = 720
)

// A messageDiagram is a space-time diagram. Time runs down, with one row for each message and landmark.
type messageDiagram struct {
	Width, Height, TextX int
	Hosts                []diagramHost
	Rows                 []diagramRow
	Note                 string
}

type diagramHost struct {
	Name string
	X    int
}

type diagramRow struct {
	Y          int
	Time, Text string
	Class      string // a fate, or the kind of a landmark
	// Arrow is set for a message, which goes from (X, Y) to (ToX, ToY).
	Arrow       bool
	X, ToX, ToY int

	at      time.Duration
	message inspect.Message
}

// diagram returns the nearest messages among the landmarks, or nil if there are none.
func (f focus) diagram() *messageDiagram {
	hosts := append([]string{cluster.Clients}, f.run.Manifest.Nodes...)
	chosen, total := nearest[inspect.Message]{most: maxMessages}, 0
	for _, m := range f.trace.Messages {
		far := f.distance(m.Sent)
		if m.Fate != inspect.Dropped {
			far = min(far, f.distance(m.Arrived))
		}
		if far == history.Never {
			continue
		}
		total++
		if m.From == cluster.Clients || m.To == cluster.Clients { // these are many, and the history has most of them
			far = 3*far + time.Millisecond
		}
		chosen.add(m, far)
	}
	var rows []diagramRow
	for _, m := range chosen.few() {
		for _, host := range [...]string{m.From, m.To} {
			if !slices.Contains(hosts, host) { // it has joined
				hosts = append(hosts, host)
			}
		}
		rows = append(rows, diagramRow{at: m.Sent, message: m, Arrow: true, Class: fateClass(m.Fate), Text: Clean(describeMessage(m), maxLogLine)})
	}
	if len(rows) == 0 || len(hosts) > maxHosts {
		return nil
	}
	d := &messageDiagram{Note: fmt.Sprintf("The %s nearest of %s. Time is not to scale.", Count(len(rows)), Counted(total, "recorded message"))}
	first := slices.MinFunc(rows, func(a, b diagramRow) int { return cmp.Compare(a.at, b.at) }).at
	for _, l := range f.landmarks() {
		if l.at >= first {
			rows = append(rows, diagramRow{at: l.at, Class: l.Kind, Text: l.Text})
		}
	}
	slices.SortStableFunc(rows, func(a, b diagramRow) int { return cmp.Compare(a.at, b.at) })
	d.layOut(hosts, rows)
	return d
}

func (d *messageDiagram) layOut(hosts []string, rows []diagramRow) {
	x := func(host string) int { return timeColumnWidth + hostColumnWidth*slices.Index(hosts, host) }
	y := func(row int) int { return messageTop + messageRowHeight*row }
	for _, host := range hosts {
		d.Hosts = append(d.Hosts, diagramHost{Clean(host, 12), x(host)})
	}
	for i := range rows {
		r, m := &rows[i], rows[i].message
		r.Y, r.Time = y(i), instant(r.at)
		if !r.Arrow {
			continue
		}
		later, _ := slices.BinarySearchFunc(rows, m.Arrived, func(r diagramRow, at time.Duration) int { return cmp.Compare(r.at, at) })
		r.X, r.ToX, r.ToY = x(m.From), x(m.To), y(max(later, i+1))-messageRowHeight/2
		if m.Fate == inspect.Dropped {
			r.ToX, r.ToY = r.X+(r.ToX-r.X)*2/5, r.Y+messageRowHeight/4
		}
	}
	d.TextX = x(hosts[len(hosts)-1]) + hostColumnWidth/3
	d.Width, d.Height, d.Rows = d.TextX+messageTextWidth, y(len(rows)), rows
}

// fateClass returns a class of the page, whatever the trace contains.
func fateClass(fate inspect.Fate) string {
	if slices.Contains([]inspect.Fate{inspect.Delayed, inspect.Held, inspect.Dropped}, fate) {
		return string(fate)
	}
	return "usual"
}

func describeMessage(m inspect.Message) string {
	text := fmt.Sprintf("%s → %s: ", m.From, m.To)
	switch {
	case m.Label != "":
		text += m.Label + ", " + Counted(m.Bytes, "byte")
	case m.Sender != "":
		text += Counted(m.Bytes, "byte") + " from " + m.Sender
	default:
		text += Counted(m.Bytes, "byte")
	}
	switch m.Fate {
	case inspect.Dropped:
		text += "; dropped"
	case inspect.Delayed, inspect.Held:
		text += fmt.Sprintf("; %s for %s", m.Fate, Duration(m.Arrived-m.Sent))
	}
	return text
}
