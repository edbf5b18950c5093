package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/record/family"
)

// maxOption is the largest duration that an option accepts.
const maxOption = 24 * time.Hour

// options are the KEY=VALUE parts of a word, as in kill:one:for=10ms:every=1s. Zero means not set.
type options struct {
	length time.Duration // for=: the mean length of a fault, or forever
	every  time.Duration // every=: the mean time between faults, apart from the schedule's interval
	after  time.Duration // after=: the longest wait after a log trigger; in a fault, the actual wait
	delay  time.Duration // delay=: the mean delay of a latency fault
	offset time.Duration // offset=: how far a clock jumps; it is negative for a jump back

	writes   int           // writes=: a stall or cut begins at one of this many writes
	quiet    time.Duration // quiet=: only writes after this much silence on their connection count
	failover time.Duration // failover=: the longest time that a stall outlasts the next change of leader
}

// cutOptions removes the options from FAMILY[:SHAPE][:MODE][:OPTION…][@PROCESS].
func cutOptions(word string) (rest string, o options, err error) {
	head, process, hasProcess := strings.Cut(word, "@")
	fields := map[string]*time.Duration{"for": &o.length, "every": &o.every, "after": &o.after, "delay": &o.delay, "quiet": &o.quiet, "failover": &o.failover, "offset": &o.offset}
	var kept []string
	for i, part := range strings.Split(head, ":") {
		key, value, isPair := strings.Cut(part, "=")
		field := fields[key]
		switch {
		case i > 0 && key == "writes" && o.writes != 0:
			return "", o, errors.New("writes= is given twice")
		case i > 0 && key == "writes" && isPair:
			o.writes, err = strconv.Atoi(value)
			if err != nil || o.writes < 1 {
				return "", o, errors.New("writes= needs a positive number, such as 8")
			}
		case i == 0 || !isPair || field == nil:
			kept = append(kept, part)
		case *field != 0:
			return "", o, fmt.Errorf("%s= is given twice", key)
		case key == "offset":
			if o.offset, err = parseOffset(value); err != nil {
				return "", o, err
			}
		case part == "for=always":
			*field = forever
		default:
			*field, err = timespan.Parse(value)
			if err != nil || *field <= 0 || *field > maxOption {
				return "", o, fmt.Errorf("%s= needs a positive duration of at most %v, such as 50ms", key, maxOption)
			}
		}
	}
	rest = strings.Join(kept, ":")
	if hasProcess {
		rest += "@" + process
	}
	return rest, o, nil
}

func parseOffset(text string) (time.Duration, error) {
	const maxOffset = 10 * 365 * 24 * time.Hour
	size, back := strings.CutPrefix(text, "-")
	offset, err := timespan.Parse(size)
	if err != nil || offset <= 0 || offset > maxOffset {
		return 0, errors.New("offset= needs a duration of at most 10 years, such as 5s or -1h")
	}
	if back {
		return -offset, nil
	}
	return offset, nil
}

// validateOptions rejects options that would have no effect.
func (p pick) validateOptions() error {
	takesDelay := func(row *family.Row) bool { return row.Takes(family.Delay) }
	switch {
	case p.after != 0 && p.moment == noMoment:
		return errors.New(`after= needs a log trigger, as in kill:after=5ms@log:"…"`)
	case p.delay != 0 && !takesDelay(p.family.row()):
		return fmt.Errorf("delay= applies only to %s", plural.And(family.Names(takesDelay)))
	case p.length == forever && p.every != 0:
		return errors.New("for=always cannot be combined with every=")
	}
	return p.validateHold()
}

// independent reports whether the faults are planned apart from those of the other words.
func (o options) independent() bool { return o.every != 0 || o.length == forever }

// applyOptions chooses the fault's waits, write and delay.
func (f *fault) applyOptions(rng *rand.Rand) {
	if f.after != 0 {
		// The next protocol step may follow at once or after some round trips, so short waits are likelier.
		share := max(0, uniform(rng, -0.3, 1))
		f.after = time.Duration(share * share * float64(f.after)).Truncate(time.Microsecond)
	}
	if f.writes != 0 || f.family.row().LosesReply {
		f.write.Skipped = rng.IntN(cmp.Or(f.writes, usualReplies))
	}
	if f.failover != 0 {
		f.linger = time.Duration(rng.Int64N(int64(f.failover)))
	}
	if f.offset != 0 {
		f.Clock.Offset = f.offset
	}
	if f.delay != 0 {
		f.Condition.Delay = f.delay
		f.Condition.Jitter = time.Duration(rng.Float64() * float64(f.delay)).Truncate(time.Microsecond)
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
		begin = time.Duration(rng.Float64() * float64(min(p.every, duration/2))).Truncate(time.Microsecond)
	}
	for begin < duration {
		f := d.deal(rng)
		f.order = shuffled(rng, nodes)
		f.begin, f.end = begin, endAfter(begin, cmp.Or(p.length, p.every/2), duration, rng)
		faults = append(faults, f)
		if p.every == 0 {
			break
		}
		begin += max(time.Duration(rng.ExpFloat64()*float64(p.every)).Truncate(time.Microsecond), time.Microsecond)
	}
	return faults
}
