package service

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// resolution is the least time between two answers of a node that a Record keeps.
const resolution = 2 * time.Millisecond

// A Record has what the nodes of one run served until the load ended.
type Record struct {
	run      *history.Run
	end      time.Duration
	interval time.Duration
	nodes    []string // that clients went through, sorted
	series   [len(opclass.Classes)]map[string]*series
	keys     []KeyOutage
	counted  requestSeq // those that show whether their class was served
	driven   bool       // whether the requests are runs of a load
}

type requestSeq = iter.Seq2[*history.Operation, opclass.Request]

// A series has the requests of one class to one node, in the order of invocation.
type series struct {
	requests []request
	periods  []period
	answers  []time.Duration // when each came, sorted
}

// A request is an operation that shows whether its node served.
type request struct {
	Span
	reply   opclass.Reply
	process int
	// connected reports whether the process has had an answer before.
	connected bool
}

func (q request) served() bool { return q.reply == opclass.Answered }

// repeats reports whether both requests were served, and so close together that this one adds nothing.
func (q request) repeats(earlier request) bool {
	apart := max(q.From-earlier.From, (q.To - earlier.To).Abs())
	return q.served() && earlier.served() && apart < resolution
}

// Of measures a run. Only the operations of each key have to be in order, as they are in a packed history.
func Of(run *history.Run) *Record {
	driven := run.Manifest.Drivers == history.DrivenAlone
	if driven {
		var load driverrun.Traits
		run, load = driverrun.AsRequests(run)
		if !load.Quick {
			run.History.Operations = nil
		}
	}
	r := &Record{run: run, end: LoadEnd(run), driven: driven}
	seen := survey(run)
	for _, node := range run.Members(0) {
		if driven && topology.Of(run.Manifest).Serves(node) { // The load may never have tried it.
			seen.asked[node] = true
		}
	}
	r.nodes = slices.Sorted(maps.Keys(seen.asked))
	r.interval = intervalOf(run, len(r.nodes))
	r.counted = countedRequests(run, r.end, seen.supported)
	r.fillSeries(seen.connected)
	r.follow(newKeys(r))
	return r
}

// An overview has what must be known of the whole history before any request can be classified.
type overview struct {
	asked     map[string]bool       // the nodes
	supported map[history.Kind]bool // the kinds that were ever answered
	connected map[int]time.Duration // when each process invoked its first request that was answered
}

func survey(run *history.Run) overview {
	seen := overview{map[string]bool{}, map[history.Kind]bool{}, map[int]time.Duration{}}
	for o := range run.History.Each() {
		seen.asked[o.Node] = true
		if !o.Answered() {
			continue
		}
		if first, known := seen.connected[o.Process]; !known || o.Invoke < first {
			seen.connected[o.Process] = o.Invoke
		}
		seen.supported[o.Kind] = true
	}
	return seen
}

// countedRequests returns those before the end that show whether their class was served.
func countedRequests(run *history.Run, end time.Duration, supported map[history.Kind]bool) requestSeq {
	return func(yield func(*history.Operation, opclass.Request) bool) {
		for o := range run.History.Each() {
			q, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
			if _, measured := q.Measured(); !sent || !measured {
				continue
			}
			systemLacksKind := q.Conditional && !supported[o.Kind]
			if systemLacksKind || o.Invoke >= end {
				continue
			}
			if !yield(o, q) {
				return
			}
		}
	}
}

// fillSeries divides the counted requests by class and node.
func (r *Record) fillSeries(connected map[int]time.Duration) {
	for _, class := range opclass.Classes {
		r.series[class] = map[string]*series{}
		for _, node := range r.nodes {
			r.series[class][node] = &series{}
		}
	}
	for o, q := range r.counted {
		class, _ := q.Measured()
		s := r.series[class][q.Node]
		first, answered := connected[o.Process]
		span := Span{o.Invoke, max(o.Invoke, o.Complete)}
		s.requests = append(s.requests, request{span, q.Reply, o.Process, answered && first < o.Invoke})
	}
	for _, class := range opclass.Classes {
		for _, s := range r.series[class] {
			s.complete(r.interval, r.run.Manifest.Timeout)
		}
	}
}

// WithKinds adds the outages of single kinds of operations, such as compare-and-set. The history must not be packed.
func (r *Record) WithKinds() *Record {
	kinds := newKeys(r)
	kinds.byKind = true
	r.follow(kinds)
	return r
}

// follow adds the outages that the tracker finds.
func (r *Record) follow(keys *Keys) {
	for o, q := range r.counted {
		if ended, ok := keys.observe(o, q, r.interval); ok {
			r.keys = append(r.keys, ended)
		}
	}
	r.keys = append(r.keys, keys.unfinished(r.interval)...)
	slices.SortStableFunc(r.keys, KeyOutage.compare)
}

// complete orders the requests, leaves out the answers that are too close to matter, and derives the rest.
func (s *series) complete(interval, timeout time.Duration) {
	slices.SortFunc(s.requests, func(a, b request) int {
		return cmp.Or(compareSpans(a.Span, b.Span), cmp.Compare(a.process, b.process), cmp.Compare(a.reply, b.reply))
	})
	kept := s.requests[:0]
	for _, q := range s.requests {
		if n := len(kept); n > 0 && q.repeats(kept[n-1]) {
			continue
		}
		kept = append(kept, q)
		if q.served() {
			s.answers = append(s.answers, q.To)
		}
	}
	slices.Sort(s.answers)
	s.requests = kept
	s.periods = periodsOf(kept, interval, timeout)
}

// lastAnswers implements answerLog.
func (r *Record) lastAnswers(class opclass.Class, until time.Duration) iter.Seq2[string, time.Duration] {
	return func(yield func(string, time.Duration) bool) {
		for node, s := range r.series[class] {
			if n, _ := slices.BinarySearch(s.answers, until); n > 0 && !yield(node, s.answers[n-1]) {
				return
			}
		}
	}
}

// LastAnswer returns when one of the nodes last served a class before the given time, or zero.
func (r *Record) LastAnswer(class opclass.Class, nodes []string, before time.Duration) (last time.Duration) {
	for node, answered := range r.lastAnswers(class, before) {
		if slices.Contains(nodes, node) {
			last = max(last, answered)
		}
	}
	return last
}

// Gaps returns the parts of a span in which none of the nodes served a class, as far as those are at least so long.
func (r *Record) Gaps(class opclass.Class, nodes []string, span Span, least time.Duration) (gaps []Span) {
	answers := xslices.FlatMap(r.seriesOf(class, nodes), func(s *series) []time.Duration { return xslices.Filter(s.answers, span.Contains) })
	slices.Sort(answers)
	from := span.From
	for _, to := range append(answers, span.To) {
		if to-from >= least {
			gaps = append(gaps, Span{from, to})
		}
		from = to
	}
	return gaps
}

// Nodes returns the nodes that clients went through. The caller must not change them.
func (r *Record) Nodes() []string { return r.nodes }

// Load returns the span that the record covers.
func (r *Record) Load() Span { return Span{0, r.end} }

// Interval returns the time between two observations, which is how exact the figures are.
func (r *Record) Interval() time.Duration { return r.interval }

// KeyOutages returns the times in which a key failed at every node, although other keys were served.
func (r *Record) KeyOutages() []KeyOutage { return r.keys }

// invoked returns the requests that began during the span.
func invoked(all []request, span Span) []request {
	all = all[sort.Search(len(all), func(i int) bool { return all[i].From >= span.From }):]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].From >= span.To })]
}

// Requests summarizes the requests of one class that began during a span.
type Requests struct {
	// Replies counts them by their opclass.Reply.
	Replies [opclass.TimedOut + 1]int
	// Open is from the first invocation to the last completion.
	Open Span
	// FirstAnswer is when the first was served, or history.Never.
	FirstAnswer time.Duration
}

// Count returns the number of requests. Answers that are less than 2 ms apart count as one.
func (q Requests) Count() (count int) {
	return xslices.Total(q.Replies[:])
}

// Served reports whether any request was.
func (q Requests) Served() bool { return q.FirstAnswer != history.Never }

// Requests returns what the nodes were asked during the span.
func (r *Record) Requests(class opclass.Class, nodes []string, span Span) Requests {
	all := Requests{Open: Span{history.Never, 0}, FirstAnswer: history.Never}
	for _, s := range r.seriesOf(class, nodes) {
		for _, q := range invoked(s.requests, span) {
			all.Replies[q.reply]++
			all.Open = Span{min(all.Open.From, q.From), max(all.Open.To, q.To)}
			if q.served() {
				all.FirstAnswer = min(all.FirstAnswer, q.To)
			}
		}
	}
	return all
}

func (r *Record) seriesOf(class opclass.Class, nodes []string) (all []*series) {
	for _, node := range nodes {
		if s := r.series[class][node]; s != nil && len(s.requests) > 0 {
			all = append(all, s)
		}
	}
	return all
}
