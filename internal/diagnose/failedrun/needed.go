package failedrun

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A budget limits the search for the needed events. No replay starts after its time, unless fewer than leastReplays have
// run and its patience has not ended.
type budget struct {
	replays        int
	time, patience time.Duration
}

// briefBudget is that of every reported failure.
var briefBudget = budget{replays: 80, time: 15 * time.Second, patience: time.Minute}

const (
	// maxBatch limits the replays that run at once. Each is chosen as if the others had passed, so more would help little.
	maxBatch = 4
	// branchMargin is how long before the first kept event a replay gets new randomness.
	branchMargin = 100 * time.Millisecond
	// endMargin is how long after the violation a replay heals all faults.
	endMargin = time.Second
	// leastReplays usually suffice to find the family of the cause.
	leastReplays = 24
	// likely is the probability from which an event or a family is named. Below it, the cause was not found.
	likely = 0.9
	// Lost writes are evidence by themselves, so they and their power loss are named from the probability likelierThanNot on.
	likelierThanNot = 0.5
)

// needed replays a case without some of the events that it injected, and returns those that it could not do without.
func (r *replayers) needed(c *Case, trace inspect.Trace, limit budget) findings {
	events, began := c.events(trace), time.Now()
	search := newReduction(xslices.Map(events, func(e event) weight { return e.weight }), hunches(events)...)
	var left atomic.Int64
	left.Store(int64(len(events)))
	defer r.progress.Show(func() string {
		return fmt.Sprintf("looking for the cause: %d of %s left", left.Load(), plural.Count(len(events), "injected event"))
	})()
	failing, replays := c.shortestPlan(events), 0
	for replays < limit.replays && (time.Since(began) < limit.time || replays < leastReplays && time.Since(began) < limit.patience) {
		batch := search.next(min(r.parallel, maxBatch))
		plans := make([]inspect.Plan, len(batch))
		var all sync.WaitGroup
		var broken atomic.Bool
		for i, a := range batch {
			kept := search.without(a)
			replays, plans[i] = replays+1, failing
			if a.exactUntil == 0 {
				plans[i].Seed, plans[i].At = uint64(replays), c.branchTime(events, kept)
			}
			plans[i].Only = c.selection(events, kept)
			if plans[i].Only.Losses != nil {
				plans[i].Spans = []runfiles.Interval{{}} // which makes the callers known
			}
			all.Go(func() {
				failed, checked := r.recurs(c, plans[i])
				batch[i].failed = failed
				if !failed && !checked {
					broken.Store(true)
				}
			})
		}
		all.Wait()
		if len(batch) == 0 || r.ctx.Err() != nil {
			break
		}
		if broken.Load() && !slices.ContainsFunc(batch, func(a attempt) bool { return a.failed }) { // a replay without a verdict proves nothing
			continue
		}
		if i := search.add(batch); i >= 0 {
			failing = plans[i]
			left.Store(int64(len(search.kept)))
		}
	}
	found := findingsOf(events, search, replays)
	if _, followsEpisodes := c.firstEpisode(); followsEpisodes {
		r.singleOutCrashes(c, &found)
	}
	return found
}

// recurs reports whether a replay has the case's finding, and whether it has any verdict.
func (r *replayers) recurs(c *Case, plan inspect.Plan) (failed, checked bool) {
	outcome := r.pool.Inspect(spec.Trial{Replay: c.Run.Dir}, &plan)
	defer outcome.Discard()
	judged := judge(outcome, c.Violation.Anomaly)
	failed = slices.ContainsFunc(judged.Failures, func(v anomaly.Violation) bool { return cause.MayBeOneFinding(v, c.Violation) })
	return failed, judged.Verdict != ""
}

// shortestPlan returns a plan that ends a replay once it has had the chance to show the violation. The faults that were
// in force then keep their length, because a violation of a bound takes time.
func (c *Case) shortestPlan(events []event) inspect.Plan {
	plan := c.briefPlan()
	if _, found := c.firstEpisode(); found { // The replay ends with its last episode, and the final reads replace those of later ones.
		return plan
	}
	plan.End = c.At()
	hasWitness := len(c.Violation.Witness) > 0
	for _, f := range xslices.FlatMap(events, func(e event) []cause.Fault { return e.faults }) {
		if !hasWitness && f.Over() {
			plan.End = max(plan.End, f.End)
		}
	}
	plan.End += endMargin
	plan.OnlyFaults = hasWitness && c.At() < c.Run.PhaseBegins(history.Recovery)
	return plan
}

// branchTime returns a time before all kept events.
func (c *Case) branchTime(events []event, kept []int) time.Duration {
	first := history.Never
	for _, i := range kept {
		if events[i].loss == "" { // which needs a power loss
			first = min(first, events[i].begins)
		}
	}
	if first == history.Never {
		return 0
	}
	if at, found := c.firstEpisode(); found {
		first = min(first, at)
	}
	return max(first-branchMargin, 0)
}

// conclude describes the kept events. Need is as of [reduction.need].
func (c *Case) conclude(events []event, kept []int, need func(...int) float64, trace inspect.Trace) cause.Cause {
	left := c.selection(events, kept)
	found := cause.Cause{Anomaly: c.Violation.Anomaly, Time: c.Violation.At(), Injected: len(events), Faults: left.Faults, Restart: !left.NoRestart}
	kept = slices.SortedStableFunc(slices.Values(kept), func(a, b int) int { return cmp.Compare(min(need(b), certain), min(need(a), certain)) })
	losses := xslices.FilterMap(kept, func(i int) (string, bool) { return events[i].loss, events[i].loss != "" && need(i) >= likelierThanNot })
	var named []int
	name := func(prefix string, oneOf ...int) {
		described := c.describe(events[oneOf[0]], losses, trace)
		described.Text, described.Needed = prefix+described.Text, need(oneOf...) >= certain
		isOtherFault := func(i int) bool { return events[i].faults != nil && !promotes(events[i]) && need(i) >= likely }
		if e := events[oneOf[0]]; promotes(e) && slices.ContainsFunc(kept, isOtherFault) { // They have only shown what that did.
			if e.faults.OnlyPassesTime() {
				return
			}
			described.Kind = ""
		}
		found.Events = append(found.Events, described)
		named = append(named, oneOf[0])
	}
	isDelay := func(i int) bool { return events[i].delay != nil }
	kept = append(slices.DeleteFunc(slices.Clone(kept), isDelay), xslices.Filter(kept, isDelay)...) // A delay may only help a fault to hit.
	for _, family := range xslices.Distinct(xslices.FilterMap(kept, func(i int) (string, bool) { return events[i].family, events[i].family != "" })) {
		members := xslices.Filter(kept, func(i int) bool { return events[i].family == family })
		singled := xslices.Filter(members, func(i int) bool { return need(i) >= likely || events[i].destroyedData() && need(i) >= likelierThanNot })
		for _, i := range singled {
			name("", i)
		}
		if len(singled) == 0 && need(members...) >= likely {
			name(fmt.Sprintf("one or more of %d events such as this: ", len(members)), members...)
		} else if open := len(members) - len(singled); open > 0 {
			found.Undecided, found.Open = found.Undecided+open, append(found.Open, fmt.Sprint(family, " ", open))
		}
	}
	found.Story = story(events, kept, named)
	isNeeded := func(e cause.Event) bool { return e.Needed }
	found.Events = append(xslices.Filter(found.Events, isNeeded), slices.DeleteFunc(slices.Clone(found.Events), isNeeded)...)
	return found
}

func promotes(e event) bool { return e.part().Purpose == episode.Promotions }

// story tells the named faults, with the kept ones that set the scene for them in their episodes.
func story(events []event, kept, named []int) string {
	named = xslices.Filter(named, func(i int) bool { return events[i].faults != nil })
	return cause.Story(xslices.FilterMap(kept, func(i int) (cause.Group, bool) {
		faults := events[i].faults
		setsScene := faults != nil && !faults.IsIncidental() && slices.ContainsFunc(named, func(other int) bool {
			return cause.Together(faults[0], events[other].faults[0])
		})
		return faults, slices.Contains(named, i) || setsScene
	}))
}
