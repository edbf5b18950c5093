package measure

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

const (
	// Noticeable is the shortest wait for an answer that counts as an outage.
	Noticeable = 100 * time.Millisecond
	// A request has stalled if it waits stallFactor times as long as the median of the neighbors before it and of
	// those after it. A system that is steadily slow is therefore available.
	stallFactor = 3
	neighbors   = 5
)

// A Service says when a side served one class of operations. The zero value means that no client tried.
type Service struct {
	Span
	Outages []Span
}

// Measured reports whether any client tried.
func (s Service) Measured() bool { return s.Length() > 0 }

// Up returns for how long the side served.
func (s Service) Up() time.Duration { return s.Length() - xslices.Sum(s.Outages, Span.Length) }

// Longest returns the longest outage, or an empty span.
func (s Service) Longest() (longest Span) {
	for _, outage := range s.Outages {
		if outage.Length() > longest.Length() {
			longest = outage
		}
	}
	return longest
}

// include removes from the outages the times at which a part of the nodes served. If requests are rare, a failure on
// one side of a partition would otherwise count against both.
func (s *Service) include(part Service) {
	if !part.Measured() {
		return
	}
	notServed := slices.Concat([]Span{{s.From, part.From}}, part.Outages, []Span{{part.To, s.To}})
	s.Outages = xslices.FlatMap(s.Outages, func(outage Span) (left []Span) {
		for _, other := range notServed {
			both := Span{max(outage.From, other.From), min(outage.To, other.To)}
			switch last := len(left) - 1; {
			case both.Length() <= 0:
			case last >= 0 && left[last].To == both.From:
				left[last].To = both.To
			default:
				left = append(left, both)
			}
		}
		return left
	})
}

// endsDown reports whether the longest outage lasted until the end, and took at least this share of the time.
func (s Service) endsDown(share float64) bool {
	outage := s.Longest()
	return outage.To == s.To && outage.Length() >= Noticeable && outage.Length().Seconds() >= share*s.Length().Seconds()
}

// A request is an operation that shows whether its node served.
type request struct {
	Span
	node   string
	served bool
	// wasServing reports whether the node served the request that was invoked before this one.
	wasServing bool
	process    int
	// connected reports whether the process has had an answer before.
	connected bool
}

// requests are those of each class, in the order of invocation.
type requests [len(serving.Classes)][]request

func newRequests(run *history.Run) *requests {
	supported := map[history.Kind]bool{}
	for o := range run.History.Each() {
		supported[o.Kind] = supported[o.Kind] || o.Answered()
	}
	var all requests
	last := [len(serving.Classes)]map[string]bool{{}, {}}
	connected := map[int]bool{}
	for o := range run.History.Each() {
		class, counts := classOf(o, run.Manifest.Kinds, supported[o.Kind])
		if counts {
			all[class] = append(all[class], request{Span{o.Invoke, o.Complete}, o.Node, o.Answered(), last[class][o.Node], o.Process, connected[o.Process]})
			last[class][o.Node] = o.Answered()
		}
		if o.Answered() {
			connected[o.Process] = true
		}
	}
	return &all
}

// classOf returns false if an operation shows neither that its class was served nor that it was not. A replica that
// cannot write may still find that a precondition does not hold, or that a queue is empty.
func classOf(o *history.Operation, kinds history.Kinds, supported bool) (serving.Class, bool) {
	meaning := kinds.OfOperation(o)
	switch {
	case kvop.IsLocal(o.Kind), kvop.IsUnsupported(o), meaning.Compares && !supported:
		return 0, false
	case meaning.Reads && !meaning.Updates && !meaning.Grants, o.Kind == serving.ModelRead:
		return serving.Reads, true
	case !meaning.Updates && !meaning.Reads && meaning != history.Meaning{}:
		return 0, false
	case !o.Answered():
		return serving.Updates, true
	case meaning.Grants:
		return serving.Updates, meaning.Granted(o)
	}
	return serving.Updates, o.Outcome == history.OK && !comparisonFailed(o)
}

// comparisonFailed reports whether o is a key-value transaction whose condition did not hold.
func comparisonFailed(o *history.Operation) bool {
	if o.Kind != kv.Transact {
		return false
	}
	asked, err := kvop.ParseRequest(o)
	if err != nil {
		return false
	}
	reply, err := kvop.ParseReply(&asked, o.Output)
	return err == nil && !reply.Succeeded
}

// invoked returns the requests that began during the span.
func invoked(all []request, span Span) []request {
	first := sort.Search(len(all), func(i int) bool { return all[i].From >= span.From })
	all = all[first:]
	return all[:sort.Search(len(all), func(i int) bool { return all[i].From >= span.To })]
}

func (r *requests) of(class serving.Class, nodes []string, span Span) []request {
	return xslices.Filter(invoked(r[class], span), func(q request) bool { return slices.Contains(nodes, q.node) })
}

func (r *requests) measure(side *Side, during, around Span) {
	for _, class := range serving.Classes {
		side.During[class] = r.service(class, side.Nodes, during)
		// Clients that follow a leader are on the other side only during the fault.
		if asked := r.of(class, side.Nodes, around); len(asked) > 0 {
			visited := Span{min(asked[0].From, during.From), max(asked[len(asked)-1].From, during.To)}
			side.Around[class] = r.service(class, side.Nodes, visited)
		}
	}
}

// service looks for an outage in each gap between two answers.
func (r *requests) service(class serving.Class, nodes []string, span Span) Service {
	asked := r.of(class, nodes, span)
	if len(asked) == 0 {
		return Service{}
	}
	served := xslices.Filter(asked, func(q request) bool { return q.served && q.To < span.To })
	if len(served) == 0 {
		return Service{span, []Span{span}}
	}
	answers := slices.Clone(served)
	slices.SortStableFunc(answers, func(a, b request) int { return cmp.Compare(a.To, b.To) })
	s := Service{Span: span}
	for i := range len(answers) + 1 {
		g := gap{Span: span}
		if i > 0 {
			g.before = &answers[i-1]
			g.From = g.before.To
		}
		if i < len(answers) {
			g.after = &answers[i]
			g.To = g.after.To
		}
		g.patience = Noticeable
		if g.Length() >= Noticeable {
			later := invoked(served, Span{g.To, span.To})
			usual := max(medianLatency(answers[max(i-neighbors, 0):i]), medianLatency(later[:min(len(later), neighbors)]))
			g.patience = max(Noticeable, stallFactor*usual)
		}
		if outage := g.outage(invoked(asked, g.Span)); outage.Length() > 0 {
			s.Outages = append(s.Outages, outage)
		}
	}
	return s
}

func medianLatency(some []request) time.Duration {
	if len(some) == 0 {
		return 0
	}
	latencies := xslices.Map(some, request.Length)
	slices.Sort(latencies)
	return latencies[len(latencies)/2]
}

// A gap is a time without answers. Before and after are the answers around it, and nil at the ends of a measurement.
type gap struct {
	Span
	before, after *request
	patience      time.Duration // after which a request has stalled
}

// outage returns the part of the gap in which the side did not serve, given the requests that began in the gap.
// Silence alone is no outage, because the clients may be waiting for operations of the other class. Each end is
// halfway between an answer and the nearest failure.
func (g gap) outage(asked []request) Span {
	failed := xslices.Filter(asked, func(q request) bool { return !q.served || min(q.To, g.To)-q.From >= g.patience })
	oneSession := g.before != nil && g.after != nil && g.before.process == g.after.process
	if oneSession && !slices.ContainsFunc(failed, func(q request) bool { return q.connected }) { // Only new sessions were refused.
		return Span{}
	}
	failedAt := func(answer *request) bool {
		return answer == nil || slices.ContainsFunc(failed, func(q request) bool { return q.node == answer.node })
	}
	long := g.Length() >= g.patience
	if !long && (!failedAt(g.before) || !failedAt(g.after)) { // another node may have served throughout
		return Span{}
	}
	// Nodes that refuse because of their role say nothing about the side.
	failed = xslices.Filter(failed, func(q request) bool {
		return q.wasServing || g.after != nil && q.node == g.after.node || g.before != nil && q.node == g.before.node
	})
	if len(failed) == 0 {
		if long && g.before == nil && !g.after.wasServing { // the clients were still waiting for the old leader
			return g.Span
		}
		return Span{}
	}
	outage := g.Span
	if g.before != nil {
		outage.From = (g.From + failed[0].From) / 2
	}
	if g.after != nil {
		last := slices.MaxFunc(failed, func(a, b request) int { return cmp.Compare(a.To, b.To) })
		outage.To = (min(last.To, g.To) + g.To) / 2
	}
	return outage
}

// stopped returns the nodes that served a class before the fault, and ceased to although their side did not.
func (r *requests) stopped(side Side, fault Span) []string {
	return xslices.Filter(side.Nodes, func(node string) bool {
		return slices.ContainsFunc(serving.Classes[:], func(class serving.Class) bool {
			asked := r.of(class, []string{node}, fault)
			if len(asked) == 0 || !asked[0].wasServing {
				return false
			}
			own := r.service(class, []string{node}, fault)
			return own.endsDown(0.5) && side.During[class].Up()-own.Up() > fault.Length()/4
		})
	})
}
