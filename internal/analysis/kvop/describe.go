package kvop

import (
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// mostListed limits the entries and batches that a description names.
const mostListed = 6

// Describe returns an operation for people, such as "put(a1, 5) @17" or "get(a1) = a1=5@17 @20". It returns false
// for an operation of another workload.
func Describe(o *history.Operation) (string, bool) {
	r, err := ParseRequest(o)
	if err != nil || o.Input.IsInts() {
		return "", false
	}
	call := r.String()
	switch {
	case o.Outcome == history.Fail && o.Answered() && o.Kind == kv.Renew:
		return call + " = expired", true
	case o.Outcome == history.Fail && o.Answered():
		return call + " = compacted", true
	case o.Outcome != history.OK:
		return call, true
	case o.Kind == kv.Events:
		poll, err := ParsePoll(o.Output)
		return "events: " + poll.String(), err == nil
	}
	reply, err := ParseReply(&r, o.Output)
	if err != nil {
		return "", false
	}
	if t := r.Txn; t != nil {
		word, steps := "else", t.Else
		if reply.Succeeded {
			word, steps = "then", t.Then
		}
		parts := make([]string, len(steps))
		for i, step := range steps {
			parts[i] = stepText(step) + resultText(step, reply.Steps[i])
		}
		call = fmt.Sprintf("txn(%s; %s %s)", conditionsText(t.If), word, list(parts, "nothing"))
	}
	return call + resultText(r.Step, reply.Result) + at(" @", reply.Revision), true
}

// String returns the request for people, such as "range(a*, limit 2)".
func (r Request) String() string {
	switch t := r.Txn; {
	case t != nil:
		return fmt.Sprintf("txn(%s; then %s; else %s)", conditionsText(t.If), list(xslices.Map(t.Then, stepText), "nothing"), list(xslices.Map(t.Else, stepText), "nothing"))
	case r.Kind == kv.Grant:
		return fmt.Sprintf("grant(%s, %v)", r.Key, r.TTL)
	}
	return stepText(r.Step)
}

func stepText(s kv.Step) string {
	text := s.Key
	if s.Prefix {
		text += "*"
	}
	if s.Kind == kv.Put {
		text += fmt.Sprint(", ", s.Value)
	}
	if s.CountOnly {
		text += ", count"
	}
	from := ", at "
	if s.Kind == kv.Watch {
		from = ", from "
	}
	return fmt.Sprintf("%s(%s)", s.Kind, strings.TrimPrefix(text+at(", limit ", int64(s.Limit))+at(from, s.Revision), ", "))
}

func conditionsText(conditions []kv.Condition) string {
	return "if " + list(xslices.Map(conditions, ConditionText), "true")
}

// ConditionText returns a text such as "a1=5", "a1@17" or "no a1".
func ConditionText(c kv.Condition) string {
	switch c.Test {
	case kv.HasValue:
		return fmt.Sprint(c.Key, "=", c.Operand)
	case kv.HasRevision:
		return fmt.Sprint(c.Key, "@", c.Operand)
	default:
		return "no " + c.Key
	}
}

func resultText(s kv.Step, r kv.Result) string {
	switch {
	case r.Count != kv.Uncounted && (s.CountOnly || s.Kind == kv.Delete):
		return fmt.Sprint(" = ", r.Count)
	case IsRead(s) && r.Count > len(r.Entries):
		return fmt.Sprintf(" = %s of %d", list(xslices.Map(r.Entries, EntryText), "none"), r.Count)
	case IsRead(s):
		return " = " + list(xslices.Map(r.Entries, EntryText), "nothing")
	}
	return ""
}

// EntryText returns a text such as "a1=5@17" or "a1 deleted@18".
func EntryText(e kv.Entry) string {
	if e.Deleted {
		return e.Key + " deleted" + at("@", e.Revision)
	}
	return fmt.Sprint(e.Key, "=", e.Value, at("@", e.Revision))
}

// String lists the batches for people.
func (p Poll) String() string {
	parts := xslices.Map(p.Batches, func(b kv.Batch) string {
		if text := at("progress ", b.Progress) + at("compacted ", b.Compacted); text != "" {
			return text
		}
		return list(xslices.Map(b.Events, EntryText), "…")
	})
	if p.Ended != "" {
		parts = append(parts, "ended")
	}
	return list(parts, "none")
}

func at(prefix string, number int64) string {
	if number == 0 {
		return ""
	}
	return fmt.Sprint(prefix, number)
}

func list(items []string, empty string) string {
	if len(items) == 0 {
		return empty
	}
	return strings.Join(plural.Abridge(items, mostListed), ", ")
}
