package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A job is an element of a set, whose add submits it and whose presence is its effect.
type job struct {
	key     string
	element int64
	// submit is the add, if that was acknowledged. The others are the first read that has the job, the first that has it
	// several times, and the last that has it. Each may be nil.
	submit, done, repeated, last *history.Operation
	// attempt is the add, whatever its outcome. It may be nil too.
	attempt *history.Operation
	removed bool
}

// jobsOf returns the jobs of a history, and the last successful read of each set.
func jobsOf(run *history.Run) (jobs []*job, lastReads map[string]*history.Operation) {
	type name struct {
		key     string
		element int64
	}
	get := xslices.ByKey(&jobs, func(n name) *job { return &job{key: n.key, element: n.element} })
	lastReads = map[string]*history.Operation{}
	operations := slices.SortedStableFunc(run.History.Each(), history.ByInvocation)
	for _, o := range operations {
		switch {
		case o.Kind == history.Add && o.Outcome != history.Fail:
			found := get(name{o.Key, o.Input.At(0)})
			found.attempt = o
			if o.Outcome == history.OK {
				found.submit = o
			}
		case o.Kind == history.Remove && o.Outcome != history.Fail:
			get(name{o.Key, o.Input.At(0)}).removed = true
		case o.Kind == history.ReadAll && o.Outcome == history.OK:
			lastReads[o.Key] = o
			for _, element := range o.Output.Ints() {
				found := get(name{o.Key, element})
				if found.last == o {
					found.repeated = cmp.Or(found.repeated, o)
				}
				found.done, found.last = cmp.Or(found.done, o), o
			}
		}
	}
	return xslices.Filter(jobs, func(found *job) bool { return !found.removed }), lastReads
}

// Work checks that the final reads have the effect of each acknowledged add and, if the guarantee says so, that no read
// has an effect twice.
func (j *judge) Work(_ context.Context, g guarantee.Guarantee) (f Finding) {
	jobs, lastReads := jobsOf(j.Run)
	final := j.Run.PhaseBegins(history.Final)
	owed := xslices.Filter(jobs, func(o *job) bool {
		return o.submit != nil && o.submit.Complete <= final && lastReads[o.key] != nil && lastReads[o.key].Invoke >= final
	})
	f.count(len(owed), "no final read followed an acknowledged add")
	f.Needed = true
	waited := j.waitedForWork(final)
	repeated := xslices.Filter(jobs, func(o *job) bool { return o.repeated != nil })
	switch once := g.Needs&guarantee.NoRepeats != 0; {
	case once && len(repeated) > 0:
		f.refute(j.doneTwice(g, repeated))
	case len(repeated) > 0:
		f.Detail = fmt.Sprintf(`%s ran more than once, which "exactly once" would forbid`, plural.Count(len(repeated), "job"))
	case once && waited < g.Time:
		f.Partly = "the run ended before the bound, so a later retry could repeat a job"
	}
	missing := xslices.Filter(owed, func(o *job) bool { return o.last == nil || o.last.Invoke < final })
	if len(missing) == 0 || f.Broken {
		return f
	}
	lack := fmt.Sprintf("%s of %s had no effect after a wait of %s", plural.Digits(len(missing)), plural.Count(len(owed), "accepted job"), timespan.InSeconds(waited))
	clocks := incident.ClocksOf(j.Run.Events)
	switch spare := waited - cmp.Or(g.Time, waited/2); {
	case spare < 0:
		f.doubt(endedEarly(lack, g.Time))
	case clocks.Spread(0, final) > spare:
		size := func(f incident.Incident) time.Duration { return incident.Clocks{f}.Spread(0, final) }
		largest := slices.MaxFunc(clocks, func(a, b incident.Incident) int { return cmp.Compare(size(a), size(b)) })
		f.doubt(fmt.Sprintf("%s, but the %s may have put them off for longer; add max-skew=5s to the faults, or raise --settle-timeout", lack, largest))
	default:
		f.refute(j.neverDone(g, lack, missing[0], lastReads[missing[0].key]))
	}
	return f
}

// waitedForWork returns how long before the final reads the last job was submitted and the last fault healed.
func (j *judge) waitedForWork(final time.Duration) time.Duration {
	var since time.Duration
	if healed := j.Run.Healed(); healed < final {
		since = healed
	}
	for o := range j.Run.History.Each() {
		if o.Kind == history.Add && o.Outcome == history.OK {
			since = max(since, o.Complete)
		}
	}
	return max(final-since, 0)
}

func (j *judge) neverDone(g guarantee.Guarantee, lack string, first *job, read *history.Operation) *anomaly.Violation {
	v := &anomaly.Violation{Anomaly: brokenName(g), Key: first.key, Elements: []int64{first.element}, Witness: []history.Operation{*first.submit}}
	v.Sentence = fmt.Sprintf("never done: %s. The first was %d, which p%d submitted%s at %s",
		lack, first.element, first.submit.Process, sentence.Through(first.submit), timespan.InSeconds(first.submit.Complete))
	if first.done != nil {
		v.Sentence = fmt.Sprintf("effect lost: %s. The effect of %d had been read at %s", lack, first.element, timespan.InSeconds(first.done.Complete))
		v.Witness = append(v.Witness, first.within(first.done))
	}
	v.Witness = append(v.Witness, first.within(read))
	v.Circumstances = sentence.Faults(j.Run, sentence.SpanOf(first.submit))
	v.Sentence += v.Circumstances + "."
	if g.Time == 0 && first.done == nil {
		v.Sentence += fmt.Sprintf(` If the system retries later than that, claim a bound, as in "%s within 1h".`, g.Name)
	}
	return v
}

func (j *judge) doneTwice(g guarantee.Guarantee, repeated []*job) *anomaly.Violation {
	first := slices.MinFunc(repeated, func(a, b *job) int { return cmp.Compare(a.repeated.Complete, b.repeated.Complete) })
	read := first.within(first.repeated)
	v := &anomaly.Violation{Anomaly: brokenName(g), Key: first.key, Elements: []int64{first.element}, Witness: []history.Operation{read}}
	if add := cmp.Or(first.submit, first.attempt); add != nil {
		v.Witness = []history.Operation{*add, read}
	}
	v.Sentence = fmt.Sprintf("done twice: %s ran more than once. The first was %d, whose effect p%d read %d times at %s",
		plural.Count(len(repeated), "job"), first.element, read.Process, read.Output.Len(), timespan.InSeconds(read.Complete))
	return j.withFaults(v)
}

// within returns a read without the effects of other jobs.
func (o *job) within(read *history.Operation) history.Operation {
	abridged := *read
	abridged.Output = history.Ints(xslices.Filter(read.Output.Ints(), func(element int64) bool { return element == o.element })...)
	return abridged
}
