package topics

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A check looks for the anomalies of one partition.
type check struct {
	*partition
	unsure   *history.Operation          // the first poll with unknown outcome
	observed map[*history.Operation]bool // see split
	cutOff   bool
	total    *counts.Log
	found    model.Evident

	sendOf map[int64]record // by value; a failed send only if there is no other
	pollOf map[int64]record // by value, the first to complete
	log    []record         // one for each known offset, ascending
}

// run returns an error if the partition cannot be shown to be valid.
func (c *check) run() error {
	c.sendOf, c.pollOf = map[int64]record{}, map[int64]record{}
	for i, r := range c.sends {
		if !c.committed(r) {
			c.sends[i].placed = false // an aborted transaction's offsets hold no messages
		}
		switch first, again := c.sendOf[r.value]; {
		case !again || first.by.Outcome == history.Fail:
			c.sendOf[r.value] = r
		case r.by.Outcome != history.Fail:
			return court.Reason(fmt.Sprintf("%d is sent twice, by p%d and by p%d; the kafka model needs unique messages in each key", r.value, first.by.Process, r.by.Process))
		}
	}
	for _, r := range c.polled {
		if first, again := c.pollOf[r.value]; !again || r.by.Complete < first.by.Complete {
			c.pollOf[r.value] = r
		}
	}
	c.sources()
	c.offsets()
	return c.losses(c.order())
}

// committed reports whether a send is known to have taken effect.
func (c *check) committed(r record) bool {
	return r.by.Outcome == history.OK || r.by.Outcome == history.Info && c.observed[r.by]
}

// report notes a violation. Each %s in the format stands for one of the records.
func (c *check) report(name anomaly.Name, format string, records ...record) {
	operations := xslices.Map(records, func(r record) *history.Operation { return r.by })
	c.found.Add(name, nil, func(t sentence.Teller) string {
		clauses := xslices.Map(records, func(r record) any { return r.describe(t) })
		return fmt.Sprintf(format, clauses...)
	}, operations...)
}

// describe returns a clause such as `p1 polled 7 from offset 0 of key "a" at 0.006 s`.
func (r record) describe(t sentence.Teller) string {
	verb, where := "sent %d to", fmt.Sprintf("key %q", t.Key)
	if r.polled {
		verb = "polled %d from"
	}
	if r.placed {
		where = fmt.Sprintf("offset %d of %s", r.offset, where)
	}
	return fmt.Sprintf("p%d "+verb+" %s%s%s", r.by.Process, r.value, where, sentence.Through(r.by), t.When(r.by, r.by.Complete))
}

// sources checks that every polled message had been sent.
func (c *check) sources() {
	for _, r := range c.polled {
		if c.pollOf[r.value] != r {
			continue
		}
		switch send, sent := c.sendOf[r.value]; {
		case !sent:
			c.report(anomaly.PhantomRead, "%s, but no client sent that message", r)
		case send.by.Outcome == history.Fail:
			c.report(anomaly.PhantomRead, "%s, but its send failed: %s", r, send)
		case r.by.Complete < send.by.Invoke:
			c.report(anomaly.PhantomRead, "%s, before its send was invoked: %s", r, send)
		default:
			if send.by.Outcome == history.Info {
				c.total.Recovered++
			}
			continue
		}
		c.total.Unexpected++
	}
}

// offsets checks that offsets and messages correspond one to one, and builds the log.
func (c *check) offsets() {
	atOffset, ofValue, seen := map[int64]record{}, map[int64]record{}, map[[2]int64]bool{}
	for _, r := range slices.Concat(c.sends, c.polled) {
		if !r.placed || seen[[2]int64{r.offset, r.value}] {
			continue
		}
		seen[[2]int64{r.offset, r.value}] = true
		if other, taken := atOffset[r.offset]; taken {
			c.total.Reused++
			c.report(anomaly.OffsetReused, "%s, but %s: one offset has two messages", r, other)
		} else {
			atOffset[r.offset], c.log = r, append(c.log, r)
		}
		if other, again := ofValue[r.value]; again {
			c.total.Twice++
			c.report(anomaly.AppendedTwice, "%s, but %s: one message has two offsets", r, other)
		} else {
			ofValue[r.value] = r
		}
	}
	slices.SortFunc(c.log, func(a, b record) int { return cmp.Compare(a.offset, b.offset) })
}

// order checks each client's consecutive records. It returns the steps that skip a known offset.
func (c *check) order() (skips []step) {
	last := map[int]record{} // by process
	for _, r := range c.sends {
		if poll, polled := c.pollOf[r.value]; polled && !r.placed {
			r.offset, r.placed = poll.offset, true
		}
		if !r.placed || !c.committed(r) {
			continue
		}
		if before, ok := last[r.by.Process]; ok && r.offset < before.offset {
			c.total.WentBack++
			c.report(anomaly.OffsetWentBack, "%s, after %s: one producer's messages were reordered", r, before)
		}
		last[r.by.Process] = r
	}
	for _, s := range c.pollSteps {
		if s.reassigned && s.to.offset == c.log[0].offset {
			continue
		}
		if s.to.offset <= s.from.offset {
			c.total.WentBack++
			c.report(anomaly.PollWentBack, "%s, after %s, although it kept the key in between", s.to, s.from)
			continue
		}
		next := c.log[sort.Search(len(c.log), func(i int) bool { return c.log[i].offset > s.from.offset })]
		if next.offset < s.to.offset {
			c.total.Gaps++
			skips = append(skips, s)
			c.report(anomaly.PollSkipped, "%s, directly after %s, although %s", s.to, s.from, next)
		}
	}
	return skips
}

// losses checks that every acknowledged message was polled. One that was not is lost if a later
// offset was polled, unless a poll with unknown outcome may have consumed it and no consumer
// skipped it.
func (c *check) losses(skips []step) error {
	var highest record
	consumed := map[int64]bool{} // by polls that did not fail
	for _, r := range c.polled {
		consumed[r.value] = consumed[r.value] || r.by.Outcome != history.Fail
		if !highest.placed || r.offset > highest.offset {
			highest = r
		}
	}
	slices.SortFunc(skips, func(a, b step) int { return cmp.Compare(a.from.offset, b.from.offset) })
	for i := 1; i < len(skips); i++ { // keep the farthest end so far
		skips[i].to.offset = max(skips[i].to.offset, skips[i-1].to.offset)
	}
	skipped := func(offset int64) bool {
		n := sort.Search(len(skips), func(i int) bool { return skips[i].from.offset >= offset })
		return n > 0 && skips[n-1].to.offset > offset
	}
	var unseen []int64
	for _, r := range c.sends {
		if r.by.Outcome == history.OK {
			c.total.Acknowledged++
		} else if !r.placed {
			continue
		}
		if done, polled := consumed[r.value]; polled {
			if !done {
				unseen = append(unseen, r.value)
			}
			continue
		}
		passed := r.placed && highest.placed && r.offset <= highest.offset
		excused := c.cutOff || passed && c.unsure != nil && c.unsure.Invoke <= highest.by.Complete
		if !passed || excused && !skipped(r.offset) {
			unseen = append(unseen, r.value)
			continue
		}
		c.total.Lost++
		c.report(anomaly.LostCommit, "%s, and no client polled that message, although %s: the message is lost", r, highest)
	}
	if len(unseen) == 0 {
		return nil
	}
	return court.Reason(fmt.Sprintf("no successful poll returned %s (%s), which may or may not be lost; end the test by polling every key from its first offset to its last",
		sentence.Several(len(unseen), "acknowledged message"), sentence.Few(unseen)))
}
