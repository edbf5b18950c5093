package failedrun

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// An event is something that the simulation has injected, and that a replay can leave out. One of the last five fields is set.
type event struct {
	weight
	faults  cause.Group
	delay   *inspect.Delay // the most suspect one of its site
	loss    string         // the caller whose unsynced changes were lost
	setting *inspect.Setting
	restart bool // of all nodes, after the final reads
}

// destroyedData reports whether the event is a power loss that is linked to the witness, and has discarded a change.
func (e event) destroyedData() bool { return e.isLinked() && len(e.faults[0].Lost) > 0 }

func (e event) isLinked() bool {
	return e.faults.IsLinked()
}

// part returns the part of an episode that the event is, or a zero one.
func (e event) part() episode.Part {
	if e.faults == nil {
		return episode.Part{}
	}
	return e.faults[0].Part()
}

// These are the probabilities that the most suspect event of a kind is needed. They fall with an event's rank.
const (
	linkedFaultPrior, faultPrior = 0.6, 0.35
	restartPrior                 = 0.6
	lossPrior                    = 0.4
	settingPrior                 = 0.15
	delayPrior                   = 0.1 // four times as much if no fault is linked to the witness
)

const delayFamily = "delay"

// events lists what was injected before the case's violation.
func (c *Case) events(trace inspect.Trace) (events []event) {
	inquiry := cause.In(c.Run)
	faults, firstLoss := inquiry.Faults(c.Violation), history.Never
	for i, f := range faults {
		if faults[i].Lost = trace.Lost[f.Fault]; len(faults[i].Lost) > 0 {
			firstLoss = min(firstLoss, f.Begin)
		}
	}
	for rank, group := range cause.Grouped(faults) {
		f := group[0]
		w := weight{prior: faultPrior / float64(rank+1), worth: 1, begins: f.Begin, acts: f.Begin, family: f.Noun()}
		for _, other := range group {
			w.begins, w.acts = min(w.begins, other.Begin), max(w.acts, other.Begin)
		}
		if group.IsLinked() {
			w.prior = linkedFaultPrior / float64(rank+1)
		}
		if cause.Together(f, faults[0]) && !group.IsIncidental() {
			w.prior = max(w.prior, faultPrior)
		}
		events = append(events, event{weight: w, faults: group})
	}
	callers := trace.Injected.Losses
	for _, caller := range callers {
		rank := slices.IndexFunc(faults, func(f cause.Fault) bool { return f.Loss("", caller) != "" })
		w := weight{lossPrior / float64(len(callers)*len(faults)+1), 1 / math.Sqrt(float64(len(callers))), min(firstLoss, c.At()), 0, ""}
		if rank >= 0 {
			w.prior, w.acts = lossPrior/float64(rank+1)/math.Sqrt(float64(len(callers))), faults[rank].Begin
		}
		events = append(events, event{weight: w, loss: caller})
	}
	for _, setting := range xslices.Distinct(trace.Injected.Settings) {
		events = append(events, event{weight: weight{prior: settingPrior, worth: 1, family: "unusual setting"}, setting: &setting})
	}
	delays, prior := c.suspectDelays(trace.Injected.Delays, faults, inquiry.Harmed(c.Violation)), delayPrior
	if len(faults) == 0 || !faults[0].Linked {
		prior *= 4
	}
	for rank := range delays {
		w := weight{prior: prior / math.Pow(float64(rank+1), 1.3), worth: 1 / math.Sqrt(float64(len(delays))), acts: delays[rank].Time, family: delayFamily}
		events = append(events, event{weight: w, delay: &delays[rank]})
	}
	restart := xslices.Find(c.Run.Events, func(e history.Event) bool { return e.Type == history.Restart && (e.Reason == "" || e.Took > 0) })
	if begin := restart.Time - restart.Took; restart.Type != "" && begin <= c.At() {
		events = append(events, event{weight: weight{restartPrior, 1, begin, begin, "final restart"}, restart: true})
	}
	return events
}

// suspectDelays returns one delay of each site. Those come first that held up an operation of the witness for the longest,
// or that the most suspect fault interrupted. Those after the time of the harm come last.
func (c *Case) suspectDelays(delays []inspect.Delay, faults []cause.Fault, harmed time.Duration) []inspect.Delay {
	moments := xslices.Map(c.Violation.Witness, func(o history.Operation) runfiles.Interval {
		return runfiles.Interval{From: o.Invoke, To: min(max(o.Complete, o.Invoke), o.Invoke+eventMargin)}
	})
	if len(moments) == 0 {
		moments = append(moments, runfiles.Interval{From: c.At(), To: c.At()})
	}
	if len(faults) > 0 {
		moments = append(moments, runfiles.Interval{From: faults[0].Begin, To: faults[0].Begin})
	}
	distance := func(d inspect.Delay) time.Duration {
		least := history.Never
		if d.Time > harmed {
			return least
		}
		for _, m := range moments {
			least = min(least, max(m.From-d.Time-d.Length, d.Time-m.To, 0))
		}
		return least
	}
	delays = xslices.Filter(delays, func(d inspect.Delay) bool { return d.Time <= c.At() })
	slices.SortStableFunc(delays, func(a, b inspect.Delay) int {
		return cmp.Or(cmp.Compare(distance(a), distance(b)), cmp.Compare(b.Length, a.Length))
	})
	seen := map[string]bool{}
	return xslices.Filter(delays, func(d inspect.Delay) bool {
		isNew := !seen[d.Site]
		seen[d.Site] = true
		return isNew
	})
}

// selection returns what a replay with the kept events injects. A kind of which all are kept is not restricted, so that
// the replay stays exact.
func (c *Case) selection(events []event, kept []int) inspect.Selection {
	only := inspect.Selection{Faults: []int{}, Parts: c.parts(events, kept), NoRestart: true}
	var delays, losses, settings []string
	for i, e := range events {
		add := func(names, restricted *[]string, name string) {
			if slices.Contains(kept, i) {
				*names = append(*names, name)
			} else {
				*restricted = []string{}
			}
		}
		switch {
		case e.restart:
			only.NoRestart = !slices.Contains(kept, i)
		case e.delay != nil:
			add(&delays, &only.Delays, e.delay.Site)
		case e.setting != nil:
			add(&settings, &only.Settings, e.setting.Name)
		case e.faults == nil:
			add(&losses, &only.Losses, e.loss)
		case slices.Contains(kept, i):
			only.Faults = append(only.Faults, xslices.Map(e.faults, func(f cause.Fault) int { return f.Fault })...)
		}
	}
	fill := func(restricted *[]string, names []string) {
		if *restricted != nil {
			*restricted = append(*restricted, names...)
		}
	}
	fill(&only.Delays, delays)
	fill(&only.Losses, losses)
	fill(&only.Settings, settings)
	return only
}

// describe describes an event other than a loss, which belongs to its power loss. The losses are those that are kept.
func (c *Case) describe(e event, losses []string, trace inspect.Trace) cause.Event {
	switch d := e.delay; {
	case e.restart:
		return cause.Event{Text: cause.RestartText(c.Run, e.begins), Kind: identity.Restart, Time: e.begins}
	case e.setting != nil:
		return cause.Event{Text: e.setting.Text}
	case d != nil && d.Site == "":
		return cause.Event{Text: "random delays of goroutines that lock or hold a mutex"}
	case d != nil:
		who := "a goroutine"
		if d.Thread != "" {
			who = "the thread " + d.Thread
		}
		text := fmt.Sprintf("%s of %s delayed by %.1f ms at %s, %s in %s", who, d.Node, d.Length.Seconds()*1000, incident.Seconds(d.Time), d.Where, d.Caller)
		return cause.Event{Text: text, Calls: []string{d.Caller}, Node: d.Node, Time: d.Time}
	}
	f := &e.faults[0]
	described := cause.Event{Text: e.faults.String(), Kind: identity.Of(f.Event), Node: cmp.Or(f.Nodes...), Time: f.Begin}
	if f.Moment != nil && f.Moment.Writer != "" {
		if point, err := faulttext.ParsePoint(f.Moment.Site); err == nil && point.Any == "" {
			described.Node, described.Calls = f.Moment.Writer, []string{inspect.DescribeCall("?", path.Base(point.File), point.Line)}
		}
	}
	if lost := xslices.Filter(losses, func(caller string) bool { return f.Loss("", caller) != "" }); len(lost) > 0 {
		described.Text, described.Calls = described.Text+f.Loss(c.Violation.Key, lost[0]), append(lost, described.Calls...)
	}
	if failure, found := c.diskFailure(f, trace.Injected.Failures); found {
		described.Text += fmt.Sprintf(", which hit the %s of %s's file %q", failure.Call, failure.Node, failure.File)
		if failure.Caller != "" {
			described.Text, described.Calls = described.Text+" by "+failure.Caller, append([]string{failure.Caller}, described.Calls...)
		}
	}
	if m, found := c.lateMessage(f, trace.Messages); found {
		verb := map[inspect.Fate]string{inspect.Delayed: "delayed", inspect.Held: "held back", inspect.Dropped: "dropped"}[m.Fate]
		described.Text += fmt.Sprintf(", which %s %s from %s to %s", verb, cmp.Or(m.Label, "a message"), m.From, m.To)
		if m.Sender != "" {
			described.Text += ", sent by " + m.Sender
		}
	}
	return described
}

// diskFailure returns a call that a disk error has hit: one in a file that is named after the witness's key, or else the first.
func (c *Case) diskFailure(f *cause.Fault, failures []inspect.DiskFailure) (_ inspect.DiskFailure, found bool) {
	hit := xslices.Filter(failures, func(d inspect.DiskFailure) bool {
		return f.Of().DiskEffect() == history.FailedCalls && f.Begin <= d.Time && d.Time <= f.End && slices.Contains(f.Nodes, d.Node)
	})
	if len(hit) == 0 {
		return inspect.DiskFailure{}, false
	}
	key := c.Violation.Key
	return hit[max(slices.IndexFunc(hit, func(d inspect.DiskFailure) bool { return key != "" && strings.Contains(d.File, key) }), 0)], true
}

// lateMessage returns the message that a fault has made late during the witness, if it names the witness's key or is the first.
func (c *Case) lateMessage(f *cause.Fault, messages []inspect.Message) (_ inspect.Message, found bool) {
	links, witness := f.Directed(), c.Violation.Witness
	late := xslices.Filter(messages, func(m inspect.Message) bool {
		during := slices.ContainsFunc(witness[max(len(witness)-2, 0):], func(o history.Operation) bool { return o.Invoke <= m.Sent && m.Sent <= o.Complete })
		return m.Fate != "" && m.Bytes > 0 && during && f.Begin <= m.Sent && m.Sent <= f.End && slices.Contains(links, history.Link{From: m.From, To: m.To})
	})
	if len(late) == 0 {
		return inspect.Message{}, false
	}
	key := c.Violation.Key
	return late[max(slices.IndexFunc(late, func(m inspect.Message) bool { return key != "" && strings.Contains(m.Label, key) }), 0)], true
}
