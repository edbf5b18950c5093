package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// kvDefault adapts a protocol's default answer to a step of the kv, watch or lease workload.
func kvDefault(op history.Kind, usual string, hasAnswer bool) (string, error) {
	switch op {
	case kv.Range, kv.Transact, kv.Events, kv.Renew, createLease: // a successful reply alone does not give their result
		if usual == runAnswer {
			return usual, nil
		}
		if !hasAnswer && (op != kv.Renew || usual == plainAnswer) {
			return "", fmt.Errorf("this step needs an answer that gives its result; see %s", reference)
		}
		if hasAnswer {
			return strings.Replace(usual, plainAnswer, "unknown: the step's answer template produced no output", 1), nil
		}
	case kv.Get:
		return usual, nil
	}
	return strings.Replace(usual, plainAnswer, "ok", 1), nil
}

// invokeKV is Invoke for the operations of those workloads.
func (d *direct) invokeKV(ctx context.Context, o history.Operation) (history.Value, error) {
	r, err := kvop.ParseRequest(&o)
	if err != nil {
		return history.Value{}, harness.Definite(err)
	}
	if d.steps[o.Kind] == nil {
		return history.Value{}, unsupported("the target file has no client step for %s", o.Kind)
	}
	partner := d.steps[map[history.Kind]history.Kind{kv.Watch: kv.Events, kv.Grant: createLease}[o.Kind]]
	at := d.at
	at.Op = o.Kind
	if field := ignoredField(at, r, d.steps[o.Kind], partner); field != "" {
		return history.Value{}, unsupported("the %s step does not send %s", o.Kind, field)
	}
	ctx, end, at, err := d.begin(ctx, o.Kind, o.Key, []int64{r.Value})
	defer end()
	if err != nil {
		return history.Value{}, err
	}
	var created kvop.Reply
	if o.Kind == kv.Grant && partner != nil {
		if created, _, err = d.askKV(ctx, partner, at, r); err != nil { // not wrapped, because a no is none to the grant
			return history.Value{}, harness.Definite(fmt.Errorf("%s: %s", createLease, err.Error()))
		}
		r.Lease = created.Lease
	}
	result, poll, err := d.askKV(ctx, d.steps[o.Kind], at, r)
	switch {
	case err != nil:
		return history.Value{}, err
	case o.Kind == kv.Events:
		return poll.Value(), nil
	case o.Kind == kv.Grant:
		return history.JSON(map[string]int64{"lease": cmp.Or(result.Lease, created.Lease), "ttl_ms": cmp.Or(result.TTL, created.TTL).Milliseconds()}), nil
	}
	return result.Value(r), nil
}

// askKV runs a step and parses its answer. Semicolons part that into the batches of a poll, or into the result of
// a transaction and those of its steps.
func (d *direct) askKV(ctx context.Context, s *step, at question, r kvop.Request) (result kvop.Reply, poll kvop.Poll, err error) {
	received := &reply{question: at.with(r)}
	words, err := d.perform(ctx, s, received)
	refused := r.Txn != nil && errors.Is(err, harness.ErrPrecondition)
	if err != nil && !refused {
		return result, poll, err
	}
	var steps []kv.Step
	if t := r.Txn; t != nil {
		steps = t.Then
		if refused {
			steps = t.Else
		}
	}
	parts := strings.Split(strings.Join(words, " "), ";")
	if len(parts) == 1 && !slices.ContainsFunc(steps, kvop.IsRead) {
		parts = append(parts, make([]string, len(steps))...)
	}
	if r.Kind != kv.Events && len(parts) != 1+len(steps) {
		return result, poll, fmt.Errorf("the answer has %d semicolons, want %d (one before the result of each step of a transaction)", len(parts)-1, len(steps))
	}
	for i, text := range parts {
		of := r.Step
		if i > 0 && r.Txn != nil {
			of = steps[i-1]
		}
		part, err := received.parseKV(of, text, refused)
		switch {
		case err != nil:
			return result, poll, err
		case r.Kind == kv.Events:
			poll.Batches = append(poll.Batches, part.batches()...)
		case i == 0:
			result = part.Reply
		default:
			result.Steps = append(result.Steps, part.Result)
		}
	}
	result.Succeeded = r.Txn != nil && !refused
	return result, poll, nil
}

// A kvPart is the part of an answer between two semicolons.
type kvPart struct {
	kvop.Reply
	progress, compacted int64
}

func (p kvPart) batches() []kv.Batch {
	all := []kv.Batch{{Events: p.Entries}, {Progress: p.progress}, {Compacted: p.compacted}}
	return slices.DeleteFunc(all, func(b kv.Batch) bool { return len(b.Events) == 0 && b.Progress == 0 && b.Compacted == 0 })
}

// parseKV parses words of the forms NAME=NUMBER and [KEY=]VALUE[@REVISION]. An event without a value is a delete.
// An empty number is 0, because JSON replies often leave out zeros.
func (r *reply) parseKV(of kv.Step, text string, refused bool) (part kvPart, err error) {
	count, seconds, milliseconds := int64(kv.Uncounted), int64(0), int64(0)
	numbers := map[string]*int64{"revision": &part.Revision, "count": &count}
	switch of.Kind {
	case kv.Events:
		numbers = map[string]*int64{"progress": &part.progress, "compacted": &part.compacted}
	case kv.Grant:
		numbers = map[string]*int64{"lease": &part.Lease, "ttl": &seconds, "ttl_ms": &milliseconds}
	}
	for word := range strings.FieldsSeq(text) {
		key, rest, named := strings.Cut(word, "=")
		if !named || kvop.IsRead(of) && !of.Prefix && key != of.Key && numbers[key] == nil {
			key, rest = of.Key, word
		}
		switch number := numbers[key]; {
		case number != nil:
			*number, err = answerNumber(word, rest)
		case of.Kind == kv.Events && named, kvop.IsRead(of) && (named || !of.Prefix):
			var entry kv.Entry
			entry, err = r.parseEntry(key, rest, refused)
			part.Entries = append(part.Entries, entry)
		default:
			err = fmt.Errorf("unexpected %.60q in the answer to %s; see %s", word, of.Kind, reference)
		}
		if err != nil {
			return part, err
		}
	}
	if count == kv.Uncounted && of.Kind == kv.Range && of.CountOnly {
		return part, errors.New("the answer to a range with .CountOnly needs count=NUMBER")
	}
	part.Count, part.TTL = int(count), time.Duration(seconds)*time.Second+time.Duration(milliseconds)*time.Millisecond
	return part, nil
}

func (r *reply) parseEntry(key, text string, refused bool) (entry kv.Entry, err error) {
	value, revision, _ := strings.Cut(text, "@")
	entry = kv.Entry{Key: key, Deleted: value == "" && r.Op == kv.Events}
	if !entry.Deleted {
		parsed, err := r.output(harness.ValueCodec{}, []string{value}, refused)
		if err != nil {
			return entry, err
		}
		entry.Value = parsed.At(0)
	}
	entry.Revision, err = answerNumber(text, revision)
	return entry, err
}

func answerNumber(word, digits string) (int64, error) {
	number, err := strconv.ParseUint(cmp.Or(digits, "0"), 10, 63)
	if err != nil {
		return 0, fmt.Errorf("invalid number in %.60q of the answer (want 0 to 2^63-1)", word)
	}
	return int64(number), nil
}
