package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// options are the KEY=VALUE parts of a word. In a fault, After is the wait that was drawn.
type options = faulttext.Options

// validateOptions rejects options that would have no effect.
func (p pick) validateOptions() error {
	takesDelay := func(row *family.Row) bool { return row.Takes(family.Delay) }
	switch {
	case p.After != 0 && p.moment == noMoment:
		return errors.New(`after= needs a log trigger, as in kill:after=5ms@log:"…"`)
	case p.Delay != 0 && !takesDelay(p.family.row()):
		return fmt.Errorf("delay= applies only to %s", plural.And(family.Names(takesDelay)))
	case p.Length == forever && p.Every != 0:
		return errors.New("for=always cannot be combined with every=")
	}
	return p.validateHold()
}

// independent reports whether the faults are planned apart from those of the other words.
func (p pick) independent() bool { return p.Every != 0 || p.Length == forever }

// applyOptions chooses the fault's waits, write and delay.
func (f *fault) applyOptions(rng *rand.Rand) {
	if f.After != 0 {
		// The next protocol step may follow at once or after some round trips, so short waits are likelier.
		share := max(0, uniform(rng, -0.3, 1))
		f.After = time.Duration(share * share * float64(f.After)).Truncate(time.Microsecond)
	}
	if f.Writes != 0 || f.family.row().LosesReply {
		f.write.Skipped = rng.IntN(cmp.Or(f.Writes, usualReplies))
	}
	if f.Failover != 0 {
		f.linger = rng.N(f.Failover)
	}
	if f.Offset != 0 {
		f.Clock.Offset = f.Offset
	}
	if f.Delay != 0 {
		f.Condition.Delay = f.Delay
		f.Condition.Jitter = time.Duration(rng.Float64() * float64(f.Delay)).Truncate(time.Microsecond)
	}
}

// endAfter returns the end of a fault that begins then and has this mean length.
func endAfter(begin, length, duration time.Duration, rng *rand.Rand) time.Duration {
	if length == forever {
		return duration
	}
	return min(begin+time.Duration(uniform(rng, 0.5, 1.5)*float64(length)), duration).Truncate(time.Microsecond)
}

// plan returns the faults of the whole schedule, numbered from 1, and an event for each shape that
// these nodes do not allow.
func (s Schedule) plan(nodes []cluster.Node, roles *roleLayout, duration time.Duration, rng *rand.Rand) ([]fault, []history.Event, error) {
	if err := s.CheckDuration(duration); err != nil {
		return nil, nil, err
	}
	shared := s
	shared.picks = slices.DeleteFunc(slices.Clone(s.picks), pick.independent)
	faults, skipped := shared.planShared(nodes, roles, duration, rng)
	if len(shared.picks) == len(s.picks) {
		return faults, skipped, nil
	}
	for _, p := range s.picks {
		if !p.independent() {
			continue
		}
		decks, impossible := Schedule{picks: []pick{p}}.decks(nodes, roles)
		skipped = append(skipped, impossible...)
		if len(decks) > 0 {
			faults = append(faults, p.planIndependent(decks[0], nodes, duration, rng)...)
		}
	}
	return inOrder(faults), skipped, nil
}

// inOrder sorts the faults by their beginning and numbers them from 1.
func inOrder(faults []fault) []fault {
	slices.SortStableFunc(faults, func(a, b fault) int { return cmp.Compare(a.begin, b.begin) })
	for i := range faults {
		faults[i].number = i + 1
	}
	return faults
}

// planIndependent plans the faults of a word that has its own rate. The gaps between them are
// exponentially distributed, so that a trial has both bursts of faults and calm periods.
func (p pick) planIndependent(d *rotation, nodes []cluster.Node, duration time.Duration, rng *rand.Rand) (faults []fault) {
	var begin time.Duration
	if p.moment == noMoment {
		begin = time.Duration(rng.Float64() * float64(min(p.Every, duration/2))).Truncate(time.Microsecond)
	}
	for begin < duration {
		f := d.deal(rng)
		f.order = shuffled(rng, nodes)
		f.begin, f.end = begin, endAfter(begin, cmp.Or(p.Length, p.Every/2), duration, rng)
		faults = append(faults, f)
		if p.Every == 0 {
			break
		}
		begin += max(time.Duration(rng.ExpFloat64()*float64(p.Every)).Truncate(time.Microsecond), time.Microsecond)
	}
	return faults
}
