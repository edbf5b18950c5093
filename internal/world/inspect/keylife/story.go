package keylife

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A step is a row before it is folded and put into words.
type step struct {
	time    time.Duration
	nodes   []string
	verb    Verb
	items   []Item
	place   string // a file, or the label of a message
	remarks []string
	match   *match // may be nil
	stack   []Frame

	deliveries []*delivery   // of a message that was sent
	peer       string        // the sender of one that was received
	syncedAt   time.Duration // of a value that was stored; 0 if it never was
	unsynced   bool
	missedSync time.Duration // the end of a sync that had begun too early for it

	// era counts how often the node had lost a value or gone back to an older one. Steps of different eras are not folded.
	era      int
	call     *Call // the read or delete of the witness that the step may belong to
	outdated bool  // an operation of the witness has replaced or deleted its value
	deleted  bool  // a delete of its value had begun, so the step may be that delete's
	notable  bool
	pinned   bool // it leads to a notable step
	minor    bool
	hidden   bool

	completed int // how many operations of the witness were
	repeats   int
	lastTime  time.Duration
}

// A story turns events into steps.
type story struct {
	query      Query
	writes     *writes
	updates    []update
	removals   []update      // those of the updates that remove something
	begin      time.Duration // of the first followed value or operation
	steps      []*step
	nodes      map[string]*node
	deliveries map[*Event][]*delivery // by the Send
	arrived    map[*Event]int64       // how many of its bytes have
}

// A node is what is known of one node so far.
type node struct {
	name      string
	era       int
	stop      *step // nil while it runs
	files     []*file
	byObject  map[any]*file
	survivors []*Event

	// lastStored and newestShown are by key. A node shows that it has a value by storing or sending it.
	lastStored, newestShown map[string]Item
	// sources has the step in which the node last received or read each value.
	sources map[Item]*step
	// drops has the steps in which each value last left the disk, in this life.
	drops map[Item][]*step
	// regressed has when the node first sent each value after a newer one.
	regressed map[Item]time.Duration
}

func newStory(q Query, w *writes, updates []update) *story {
	s := &story{
		query: q, writes: w, updates: updates, removals: xslices.Filter(updates, func(u update) bool { return len(u.removed) > 0 }), begin: q.Until,
		nodes: map[string]*node{}, deliveries: map[*Event][]*delivery{}, arrived: map[*Event]int64{},
	}
	for _, call := range q.Calls {
		s.begin = min(s.begin, call.Span.From)
	}
	for _, item := range q.Items {
		s.begin = min(s.begin, w.times[item].From)
	}
	return s
}

func (s *story) node(name string) *node {
	if s.nodes[name] == nil {
		s.nodes[name] = &node{
			name: name, byObject: map[any]*file{}, lastStored: map[string]Item{}, newestShown: map[string]Item{},
			sources: map[Item]*step{}, drops: map[Item][]*step{}, regressed: map[Item]time.Duration{},
		}
	}
	return s.nodes[name]
}

// add adds a step of an event. The match may be nil.
func (s *story) add(e *Event, verb Verb, m *match) *step {
	added := newStep(e, verb)
	added.era = s.node(e.Node).era
	if m != nil {
		added.match, added.items = m, []Item{m.Item}
		added.outdated = s.outdated(m.Item, e.Time)
		added.deleted = s.deleted(m.Item, e.Time)
	}
	s.steps = append(s.steps, added)
	return added
}

// outdated reports whether an operation of the witness had replaced or deleted an item at a time.
func (s *story) outdated(item Item, at time.Duration) bool {
	written, known := s.writes.times[item]
	return known && slices.ContainsFunc(s.query.Calls, func(call Call) bool {
		return (call.Deletes || call.Writes && !s.writes.collects) && written.To < call.Span.From && call.Span.To < at
	})
}

func newStep(e *Event, verb Verb) *step {
	return &step{time: e.Time, nodes: []string{e.Node}, verb: verb, place: e.Name, stack: e.Stack}
}

func (s *step) remark(text string) { s.remarks = append(s.remarks, text) }

func (s *story) apply(e *Event) {
	n := s.node(e.Node)
	switch e.Kind {
	case Send:
		s.send(n, e)
	case Receive:
		s.receive(n, e)
	case Stop:
		n.stop = s.add(e, stopped, nil)
		n.stop.place = e.Text
		clear(n.drops)
	case Start:
		started := s.add(e, restarted, nil)
		if n.stop != nil {
			n.stop.hidden = true
			started.place = n.stop.place + " at " + seconds(n.stop.time)
		}
		n.stop = nil
	case Survive:
		n.survivors = append(n.survivors, e)
	case Damage:
		s.damage(n, e)
	default:
		s.changeFile(n, e)
	}
}

// show notes that a node has a value, if that is one of the query's.
func (s *story) show(n *node, item Item) {
	known, found := n.newestShown[item.Key]
	if s.query.follows(item) && (!found || s.writes.older(known, item)) {
		n.newestShown[item.Key] = item
	}
}

// regress marks a step in which a node uses an older value after a newer one, and the step in which it got the older one.
func (s *story) regress(n *node, at *step, newer Item) {
	at.notable, at.hidden = true, false
	if newer.Value == noValue {
		at.remark("after its delete")
	} else {
		at.remark("older than " + newer.String() + ", which it had before")
	}
	if source := n.sources[at.match.Item]; source != nil && source.time >= s.writes.times[newer].From {
		source.pinned, source.hidden = true, false
	}
}

// finish returns the steps from the first one with a followed value or operation on, in the order of time.
func (s *story) finish(complete bool) []*step {
	steps := slices.DeleteFunc(s.steps, func(at *step) bool { return at.hidden || at.time < s.begin })
	for _, at := range steps {
		at.completed = xslices.Count(s.query.Calls, func(call Call) bool { return call.Span.To < at.time })
		at.unsynced = complete && at.verb == stored && at.syncedAt == 0
		for _, d := range at.deliveries {
			d.missing = complete && !d.arrived
		}
	}
	slices.SortStableFunc(steps, func(a, b *step) int { return cmp.Compare(a.time, b.time) })
	return steps
}
