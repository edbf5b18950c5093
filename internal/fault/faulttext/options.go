package faulttext

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

const (
	// MaxDuration is the largest duration that an option accepts.
	MaxDuration = 24 * time.Hour
	// Always is the Length of for=always.
	Always time.Duration = math.MaxInt64

	forAlways = "for=always"
	writesKey = "writes"
	offsetKey = "offset"
	roleKey   = "role"
)

// Options say when a fault comes and how large it is, as in kill:one:for=10ms:every=1s. Zero means not set.
type Options struct {
	Length time.Duration // for=: the mean length of a fault, or Always
	Every  time.Duration // every=: the mean time between faults, apart from the schedule's interval
	After  time.Duration // after=: the longest wait after a trigger
	Delay  time.Duration // delay=: the mean delay of a latency fault
	Offset time.Duration // offset=: how far a clock jumps; it is negative for a jump back

	Writes   int           // writes=: a stall or cut begins at one of this many writes
	Quiet    time.Duration // quiet=: only writes after this much silence on their connection count
	Failover time.Duration // failover=: the longest time that a stall outlasts the next change of leader
}

// A field is where the value of KEY=VALUE is stored.
type field[T any] struct {
	key   string
	value *T
}

// find returns the field that a part of a word sets, and the text of the value. The field is nil if there is none.
func find[T any](fields []field[T], part string) (*field[T], string) {
	key, value, isPair := strings.Cut(part, "=")
	i := slices.IndexFunc(fields, func(f field[T]) bool { return f.key == key })
	if !isPair || i < 0 {
		return nil, ""
	}
	return &fields[i], value
}

// durations returns the options that are durations, in the order in which they are printed.
func (o *Options) durations() []field[time.Duration] {
	return []field[time.Duration]{
		{"delay", &o.Delay}, {"for", &o.Length}, {"every", &o.Every}, {"after", &o.After},
		{"quiet", &o.Quiet}, {"failover", &o.Failover}, {offsetKey, &o.Offset},
	}
}

func (o Options) durationParts() (parts []string) {
	for _, f := range o.durations() {
		if *f.value != 0 && *f.value != Always {
			parts = append(parts, fmt.Sprintf("%s=%v", f.key, *f.value))
		}
	}
	return parts
}

// cutOptions reads the parts that are options, and returns the others.
func cutOptions(parts []string) (rest []string, o Options, err error) {
	for _, part := range parts {
		isOption, err := o.set(part)
		if err != nil {
			return nil, o, err
		}
		if !isOption {
			rest = append(rest, part)
		}
	}
	return rest, o, nil
}

func (o *Options) set(part string) (isOption bool, err error) {
	if key, value, isPair := strings.Cut(part, "="); key == writesKey {
		if o.Writes != 0 {
			return true, givenTwice(key)
		}
		if isPair {
			o.Writes, err = parseWrites(value)
		}
		return isPair, err
	}
	switch f, value := find(o.durations(), part); {
	case f == nil:
		return false, nil
	case *f.value != 0:
		err = givenTwice(f.key)
	case f.key == offsetKey:
		o.Offset, err = parseOffset(value)
	case part == forAlways:
		o.Length = Always
	default:
		*f.value, err = parseDuration(f.key, value)
	}
	return true, err
}

func givenTwice(key string) error { return fmt.Errorf("%s= is given twice", key) }

func parseWrites(text string) (int, error) {
	writes, err := strconv.Atoi(text)
	if err != nil || writes < 1 {
		return 0, errors.New("writes= needs a positive number, such as 8")
	}
	return writes, nil
}

func parseDuration(key, text string) (time.Duration, error) {
	duration, err := timespan.Parse(text)
	if err != nil || duration <= 0 || duration > MaxDuration {
		return 0, fmt.Errorf("%s= needs a positive duration of at most %v, such as 50ms", key, MaxDuration)
	}
	return duration, nil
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

// A Selector limits a fault to some nodes or connections. Empty means not set.
type Selector struct {
	Role string // role=: of the victims
	To   string // to=: the role or the nodes at the other end of the links
	Port string // port=
}

func (s *Selector) fields() []field[string] {
	return []field[string]{{roleKey, &s.Role}, {"to", &s.To}, {"port", &s.Port}}
}

func (s Selector) parts() (parts []string) {
	for _, f := range s.fields() {
		if *f.value != "" {
			parts = append(parts, f.key+"="+*f.value)
		}
	}
	return parts
}

var roleName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,31}$`)

// cutSelector reads the parts that belong to a selector, and returns the others.
func cutSelector(parts []string) (rest []string, s Selector, err error) {
	for _, part := range parts {
		switch f, value := find(s.fields(), part); {
		case f == nil:
			rest = append(rest, part)
		case *f.value != "":
			return nil, s, givenTwice(f.key)
		case value == "", f.key == roleKey && !roleName.MatchString(value):
			return nil, s, fmt.Errorf("%s= needs a lower-case name, such as db or peer", f.key)
		default:
			*f.value = value
		}
	}
	return rest, s, nil
}
