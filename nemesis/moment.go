package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// noMoment is that of faults that begin at their planned times.
var noMoment history.Moment

// momentOf returns the moment that a trigger waits for.
func momentOf(t faulttext.Trigger) history.Moment {
	return history.Moment{Node: t.Node, Pattern: t.Pattern, Site: t.Site}
}

// When returns the schedule whose faults begin when any node writes a line to its
// standard output or error that the regular expression matches, instead of at their
// planned times, and at most as often as they are planned: the first one waits from the
// beginning, and each other keeps its distance from the one before. Faults of the shape
// "writer" hit the node that wrote the line: When("voted yes", Kills("writer")). It
// panics if that is no regular expression, or the faults wait for a moment already.
func When(pattern string, schedule Schedule) Schedule { return WhenNode("", pattern, schedule) }

// WhenNode is When for lines that this node writes.
func WhenNode(node cluster.Node, pattern string, schedule Schedule) Schedule {
	trigger, err := faulttext.LogTrigger(node, faulttext.EscapeQuotes(pattern))
	if err != nil {
		panic("nemesis: " + err.Error())
	}
	picks := schedule.picks
	schedule.picks = nil
	for _, p := range picks {
		if p.moment != noMoment {
			panic(fmt.Sprintf("nemesis: %s already has a log trigger", p.word))
		}
		p.moment, p.parts.Trigger, p.word = momentOf(trigger), trigger, trigger.After(p.word)
		schedule.add(p)
	}
	return schedule
}

// keptLine bounds what is kept of a line, in bytes.
const keptLine = 500

// A sighting is a line with which a moment came.
type sighting struct {
	node    cluster.Node
	line    string
	at      time.Time
	stopped *stoppedProcess // nil unless the moment is a site
}

// A watch holds, of each moment that faults wait for, the last line with which it came.
type watch struct {
	patterns map[history.Moment]*regexp.Regexp
	news     chan struct{} // has a value when there is something to take
	cancels  []func()      // of breakpoints

	mu   sync.Mutex
	last map[history.Moment]sighting
}

func newWatch(waiting []fault) *watch {
	w := &watch{patterns: map[history.Moment]*regexp.Regexp{}, news: make(chan struct{}, 1), last: map[history.Moment]sighting{}}
	for _, f := range waiting {
		if f.moment.Site == "" {
			w.patterns[f.moment] = regexp.MustCompile(f.moment.Pattern) // as faulttext.LogTrigger has tried
		}
	}
	return w
}

// begin has the nodes' lines read, if there is a moment to wait for, until end is called.
func (w *watch) begin(ctx context.Context, stage harness.Stage) (end func()) {
	if len(w.patterns) == 0 {
		return func() {}
	}
	return concurrently.Start(ctx, func(ctx context.Context) { stage.Lines(ctx, w.reportingTo(w)) })
}

// reportingTo returns a function that matches a line against the patterns of w, and reports it to the other watch.
func (w *watch) reportingTo(other *watch) func(cluster.Node, string) {
	return func(node cluster.Node, line string) {
		for m, pattern := range w.patterns {
			if (m.Node == "" || m.Node == node) && pattern.MatchString(line) {
				other.report(m, sighting{node: node, line: strings.ToValidUTF8(line[:min(len(line), keptLine)], ""), at: time.Now()})
			}
		}
	}
}

func (w *watch) report(m history.Moment, s sighting) {
	w.mu.Lock()
	w.last[m] = s
	w.mu.Unlock()
	select {
	case w.news <- struct{}{}:
	default:
	}
}

// take returns what has come since the last call.
func (w *watch) take() map[history.Moment]sighting {
	w.mu.Lock()
	defer w.mu.Unlock()
	taken := w.last
	w.last = map[history.Moment]sighting{}
	return taken
}

// seize injects the faults whose moments have come. Of those that wait for the same one,
// the later ones keep their distance.
func (p *player) seize(ctx context.Context) {
	if ctx.Err() != nil || time.Since(p.began) >= p.stage.Duration {
		return // the faults phase is over
	}
	came := p.watch.take()
	defer releaseAll(came)
	for _, f := range slices.Clone(p.waiting) {
		line, found := came[f.moment]
		at := line.at.Sub(p.began)
		if !found || line.node == "" || at < f.begin+p.late[f.moment] {
			continue
		}
		p.late[f.moment] = at - f.begin
		p.waiting = slices.DeleteFunc(p.waiting, func(g fault) bool { return g.number == f.number })
		if f.sighting = line; line.stopped != nil { // one visit serves one fault
			came[f.moment] = sighting{stopped: line.stopped}
			p.scheduleBreakpoint(f.moment)
		}
		begin := time.Since(p.began) + f.After
		if f.After > 0 && begin >= p.stage.Duration {
			p.skip(f, errors.New("the fault phase ended during the wait after the log line"))
			continue
		}
		p.insert(step{at: min(begin+f.end-f.begin, p.stage.Duration), heal: true, fault: f})
		if f.After > 0 {
			p.insert(step{at: begin, fault: f})
		} else {
			p.inject(ctx, f)
		}
	}
}

// insert adds a step before the others of the same time.
func (p *player) insert(s step) {
	i, _ := slices.BinarySearchFunc(p.steps, s.at, func(s step, at time.Duration) int { return cmp.Compare(s.at, at) })
	p.steps = slices.Insert(p.steps, i, s)
}

// tellMissed records the faults whose moments did not come.
func (p *player) tellMissed() {
	for _, f := range p.waiting {
		how := "no"
		if _, came := p.late[f.moment]; came {
			how = "no further"
		}
		who := "any node"
		if f.moment.Node != "" {
			who = f.moment.Node
		}
		if f.moment.Site != "" {
			p.skip(f, fmt.Errorf("%s visit from %s reached %s in time", how, who, f.moment.Site))
			continue
		}
		p.skip(f, fmt.Errorf("%s log line from %s matched %q in time", how, who, f.moment.Pattern))
	}
}
