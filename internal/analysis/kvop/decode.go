package kvop

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// maxTTL keeps sums of times from overflowing.
const maxTTL = 365 * 24 * time.Hour

func scan(value history.Value) scanner {
	if value.IsNone() {
		return scanner{text: "null"}
	}
	return scanner{text: value.String()}
}

// ParseRequest reads the input of an operation.
func ParseRequest(o *history.Operation) (Request, error) {
	r, s := Request{Step: kv.Step{Kind: o.Kind}}, scan(o.Input)
	if _, known := Kinds[o.Kind]; !known {
		return r, fmt.Errorf("unknown operation %q", o.Kind)
	}
	if o.Kind == kv.Transact {
		r.Txn = &kv.Txn{}
	}
	for field := range s.fields() {
		switch {
		case r.Txn != nil:
			s.txnField(field, r.Txn)
		case field == "ttl_ms":
			r.TTL = s.milliseconds()
		case field == "lease":
			r.Lease = s.integer()
		case field == "wait_ms":
			r.Wait = s.milliseconds()
		case field == "progress":
			r.Progress = s.boolean()
		default:
			s.stepField(field, &r.Step)
		}
	}
	s.checkStep(r.Step)
	return r, s.err
}

func (s *scanner) milliseconds() time.Duration {
	return time.Duration(min(s.natural(), maxTTL.Milliseconds())) * time.Millisecond
}

func (s *scanner) stepField(field string, step *kv.Step) {
	switch field {
	case "key", "prefix":
		step.Key, step.Prefix = s.string(), field == "prefix"
	case "value":
		step.Value = s.integer()
	case "revision":
		step.Revision = s.natural()
	case "limit":
		step.Limit = int(s.natural())
	case "count_only":
		step.CountOnly = s.boolean()
	default:
		s.unknown(field)
	}
}

func (s *scanner) checkStep(step kv.Step) {
	if (step.Kind == kv.Put || step.Kind == kv.Delete) && step.Query != (kv.Query{Key: step.Key}) {
		s.fail("a %s takes one key, and no prefix, revision or limit", step.Kind)
	}
}

func (s *scanner) txnField(field string, t *kv.Txn) {
	switch field {
	case "if":
		for range s.items() {
			t.If = append(t.If, s.condition())
		}
	case "then":
		t.Then = s.steps()
	case "else":
		t.Else = s.steps()
	default:
		s.unknown(field)
	}
}

func (s *scanner) condition() (c kv.Condition) {
	tests := 0
	for field := range s.fields() {
		tests++
		switch field {
		case "key":
			c.Key, tests = s.string(), tests-1
		case "value":
			c.Test, c.Operand = kv.HasValue, s.integer()
		case "revision":
			c.Test, c.Operand = kv.HasRevision, s.natural()
		case "absent":
			c.Test = kv.IsAbsent
			if !s.accept("true") {
				s.want("true")
			}
		default:
			s.unknown(field)
		}
	}
	if tests != 1 {
		s.fail(`a condition needs exactly one of "value", "revision" and "absent"`)
	}
	return c
}

func (s *scanner) steps() (steps []kv.Step) {
	for range s.items() {
		var step kv.Step
		for field := range s.fields() {
			if field == "op" {
				step.Kind = history.Kind(s.string())
			} else {
				s.stepField(field, &step)
			}
		}
		updates := step.Kind == kv.Put || step.Kind == kv.Delete
		s.checkStep(step)
		if !updates && !IsRead(step) {
			s.fail(`invalid "op" %q in a transaction (want get, range, put or del)`, step.Kind)
		}
		if updates && slices.ContainsFunc(steps, func(other kv.Step) bool { return !IsRead(other) && other.Key == step.Key }) {
			s.fail("a transaction updates %q twice", step.Key)
		}
		steps = append(steps, step)
	}
	return steps
}

// ParseReply reads the output of a successful operation other than Events. Entries are sorted by key.
func ParseReply(request *Request, output history.Value) (r Reply, err error) {
	s, decided := scan(output), false
	r.Count = kv.Uncounted
	for field := range s.fields() {
		switch field {
		case "ttl_ms":
			r.TTL = s.milliseconds()
		case "lease":
			r.Lease = s.integer()
		case "succeeded":
			r.Succeeded, decided = s.boolean(), true
		case "steps":
			for range s.items() {
				step := kv.Result{Count: kv.Uncounted}
				for field := range s.fields() {
					s.resultField(field, &step)
				}
				r.Steps = append(r.Steps, step)
			}
		default:
			s.resultField(field, &r.Result)
		}
	}
	if t := request.Txn; t != nil {
		steps := t.Else
		if r.Succeeded {
			steps = t.Then
		}
		if !decided {
			s.fail(`a transaction's output needs "succeeded"`)
		} else if len(r.Steps) != len(steps) {
			s.fail("the transaction ran %d steps, but has %d results", len(steps), len(r.Steps))
		}
	}
	return r, s.err
}

func (s *scanner) resultField(field string, r *kv.Result) {
	switch field {
	case "revision":
		r.Revision = s.natural()
	case "count":
		r.Count = int(s.natural())
	case "entries":
		r.Entries = s.entries(nil)
		slices.SortStableFunc(r.Entries, func(a, b kv.Entry) int { return cmp.Compare(a.Key, b.Key) })
		if slices.ContainsFunc(r.Entries, func(e kv.Entry) bool { return e.Deleted }) {
			s.fail("an entry of a read has no value; leave out keys that are absent")
		}
	default:
		s.unknown(field)
	}
}

// entries appends the items of a list of [key, value or null, optional revision].
func (s *scanner) entries(to []kv.Entry) []kv.Entry {
	for range s.items() {
		var e kv.Entry
		if !s.accept("[") {
			s.want("[key, value, revision]")
		}
		e.Key = s.string()
		if !s.accept(",") {
			s.want("a value")
		}
		e.Deleted = s.accept("null")
		if !e.Deleted {
			e.Value = s.integer()
		}
		if s.accept(",") {
			e.Revision = s.natural()
		}
		if !s.accept("]") {
			s.want("the end of [key, value, revision]")
		}
		to = append(to, e)
	}
	return to
}

// ParsePoll reads the output of a successful Events operation. A string in place of a batch, with which reports
// mark omitted ones, gives an empty batch.
func ParsePoll(output history.Value) (Poll, error) { return new(PollParser).Parse(output) }

// A PollParser reuses its memory, so a poll is valid only until the next one is parsed.
type PollParser struct {
	batches []kv.Batch
	events  []kv.Entry
}

// Parse is like [ParsePoll].
func (r *PollParser) Parse(output history.Value) (Poll, error) {
	s := scan(output)
	p, events := Poll{Batches: r.batches[:0]}, slices.Grow(r.events[:0], len(s.text)/16) // enough for most polls
	for range s.items() {
		var batch kv.Batch
		switch s.text[0] {
		case '"':
			s.string()
		case '[':
			before := len(events)
			events = s.entries(events)
			batch.Events = slices.Clip(events[before:])
		default:
			s.notice(&batch, &p)
			if batch.Progress == 0 && batch.Compacted == 0 && p.Ended != "" {
				continue
			}
		}
		p.Batches = append(p.Batches, batch)
	}
	r.batches, r.events = p.Batches, events
	return p, s.err
}

// notice reads an item of a poll that is not a list of events.
func (s *scanner) notice(batch *kv.Batch, p *Poll) {
	for field := range s.fields() {
		switch field {
		case "progress":
			batch.Progress = s.natural()
		case "compacted":
			batch.Compacted = s.natural()
		case "ended":
			p.Ended = cmp.Or(s.string(), "ended")
		default:
			s.unknown(field)
		}
	}
}
