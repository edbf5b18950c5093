package comparison

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A phrase is a cell of the table in a sentence, around the word for its class: "resumed" writes " after 1.2 s".
type phrase struct{ verb, when string }

var servedThroughout = phrase{verb: "served"}

// phrase says the same as [Uptime.inWords]. It is zero if no client tried.
func (u *Uptime) phrase() phrase {
	if u == nil {
		return phrase{}
	}
	switch course, at := u.course(); course {
	case always:
		return servedThroughout
	case never:
		return phrase{verb: "stopped"}
	case resumed:
		return phrase{"resumed", " after " + brief(at)}
	case ceased:
		return phrase{"stopped", " after " + brief(at)}
	case interrupted:
		return phrase{"paused", " for " + brief(at)}
	case sometimes:
		return phrase{"paused", " for up to " + brief(at)}
	}
	return phrase{"served", " " + view.Percent(u.Share) + " of the time"}
}

// sideInWords returns a clause such as "served reads but stopped writes", without the classes whose phrases are zero.
func sideInWords(reads, writes phrase) string {
	switch {
	case reads == phrase{} && writes == phrase{}:
		return ""
	case reads == writes:
		return reads.verb + " reads and writes" + reads.when
	case reads == phrase{}:
		return writes.verb + " writes" + writes.when
	case writes == phrase{}:
		return reads.verb + " reads" + reads.when
	case reads.verb == writes.verb:
		return reads.verb + " reads" + reads.when + " and writes" + writes.when
	}
	conjunction := " and "
	if reads == servedThroughout || writes == servedThroughout {
		conjunction = " but "
	}
	return reads.verb + " reads" + reads.when + conjunction + writes.verb + " writes" + writes.when
}

// sidesInWords describes the minority side of a partition, and what the majority did not serve throughout.
func (c Case) sidesInWords() string {
	minority, majority := " on the minority side", " on the majority side"
	if c.NoMajority {
		minority, majority = " on one side", " on the other"
	}
	unlessServed := func(u *Uptime) phrase {
		if u.phrase() == servedThroughout {
			return phrase{}
		}
		return u.phrase()
	}
	clauses := []string{sideInWords(c.MinorityReads.phrase(), c.MinorityWrites.phrase()) + minority}
	if outage := sideInWords(unlessServed(c.MajorityReads), unlessServed(c.MajorityWrites)); outage != "" {
		clauses = append(clauses, outage+majority)
	}
	return strings.Join(clauses, ", ")
}

// availabilityClause describes the first decided partition, or else the faults phase.
func (s System) availabilityClause() []string {
	if s.unclassified {
		return nil
	}
	parted := xslices.Filter(s.Cases, func(c Case) bool { return c.MinorityReads != nil || c.MinorityWrites != nil })
	if len(parted) > 0 {
		text := parted[0].sidesInWords()
		differs := slices.ContainsFunc(parted, func(c Case) bool { return c.sidesInWords() != text })
		if differs || len(s.undecidedCases()) > 0 || parted[0].NoMajority {
			text += " (" + parted[0].key().title() + ")"
		}
		return []string{text}
	}
	phase := xslices.Find(s.Cases, func(c Case) bool { return c.Role == wholePhase })
	if phase.Writes == nil || slices.ContainsFunc(s.Cases, func(c Case) bool { return len(c.Undecided) > 0 }) {
		return nil
	}
	return []string{"accepted writes " + view.Percent(phase.Writes.Share) + " of the time"}
}
