package settle

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// at returns an operation on one key that takes a second.
func at(second int, kind history.Kind, outcome history.Outcome, values ...int64) history.Operation {
	o := history.Operation{Kind: kind, Key: "k", Node: "n1", Outcome: outcome, Invoke: time.Duration(second) * time.Second, Input: history.Ints(values...)}
	o.Complete = o.Invoke + time.Second
	if history.Kinds(nil).Of(kind).Reads {
		o.Input, o.Output = history.Value{}, o.Input
	}
	return o
}

func finalRound(t *Tracker, reads ...history.Operation) Result {
	t.Begin()
	for worker := range reads {
		t.Observe(worker, &reads[worker])
	}
	return t.End()
}

func TestMissing(t *testing.T) {
	const ok, info = history.OK, history.Info
	const read, write, cas = history.Read, history.Write, history.CompareAndSet
	type operations = []history.Operation
	for name, c := range map[string]struct {
		load    operations
		final   history.Operation
		missing bool
	}{
		"the last write":          {operations{at(0, write, ok, 1), at(2, write, ok, 2)}, at(9, read, ok, 2), false},
		"an older write":          {operations{at(0, write, ok, 1), at(2, write, ok, 2)}, at(9, read, ok, 1), true},
		"a concurrent write":      {operations{at(0, write, ok, 1), at(0, write, ok, 2)}, at(9, read, ok, 1), false},
		"an unknown write":        {operations{at(0, write, info, 1), at(2, write, ok, 2)}, at(9, read, ok, 1), false},
		"one that was replaced":   {operations{at(0, write, info, 1), at(2, read, ok, 1), at(4, write, ok, 2)}, at(9, read, ok, 1), true},
		"a swapped value":         {operations{at(0, write, ok, 1), at(0, cas, ok, 1, 2)}, at(9, read, ok, 1), true},
		"a value that repeats":    {operations{at(0, write, ok, 1), at(0, write, ok, 1), at(0, cas, ok, 1, 2)}, at(9, read, ok, 1), false},
		"a deleted value":         {operations{at(0, write, ok, 1), at(2, history.Delete, ok)}, at(9, read, ok, 1), true},
		"nothing after a delete":  {operations{at(0, write, ok, 1), at(2, history.Delete, ok)}, at(9, read, ok), false},
		"an unknown add":          {operations{at(0, history.Add, ok, 1), at(0, history.Add, info, 2)}, at(9, history.ReadAll, ok, 1), false},
		"an unknown increment":    {operations{at(0, history.Increment, ok, 1), at(0, history.Increment, info, 1)}, at(9, read, ok, 1), false},
		"an unknown dequeue":      {operations{at(0, history.Enqueue, ok, 1), at(2, history.Dequeue, info)}, at(9, history.Dequeue, ok), false},
		"an undelivered element":  {operations{at(0, history.Enqueue, ok, 1)}, at(9, history.Dequeue, ok), true},
		"an element left to take": {operations{at(0, history.Enqueue, ok, 1)}, at(9, history.Dequeue, ok, 1), false},
	} {
		tracker := NewTracker(nil, true)
		for i := range c.load {
			tracker.Observe(0, &c.load[i])
		}
		if got := finalRound(tracker, c.final); got.Missing != c.missing || got.Disagree || !got.Repeatable {
			t.Errorf("%s: %+v, want Missing = %v", name, got, c.missing)
		}
	}
}

func TestLaggingNodeMustAnswerAgain(t *testing.T) {
	tracker := NewTracker(nil, true)
	add, whole, empty := at(0, history.Add, history.OK, 1), at(9, history.ReadAll, history.OK, 1), at(9, history.ReadAll, history.OK)
	tracker.Observe(0, &add)
	empty.Node = "n2"
	if got := finalRound(tracker, whole, empty); !got.Missing || !got.Disagree || !got.Complete {
		t.Errorf("n2 lacks the element: %+v", got)
	}
	if got := finalRound(tracker, whole, whole); got.Complete {
		t.Errorf("only n1 answered: %+v", got)
	}
	empty.Output = whole.Output
	if got := finalRound(tracker, whole, empty); got.Missing || got.Disagree || !got.Complete {
		t.Errorf("n2 has caught up: %+v", got)
	}
}

func TestShortTimeout(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		waited time.Duration
		amiss  string
		want   time.Duration
	}{
		"lost at once":       {10 * s, "missing", s},
		"late, and lost too": {14 * s, "missing", 5 * s},
		"only late":          {3 * s, "", 4 * s},
		"very late":          {60 * s, "", 10 * s},
	} {
		run := &history.Run{Events: []history.Event{
			{Time: s, Type: history.PhaseBegins, Phase: history.Settling, Detail: c.amiss},
			{Time: s + c.waited, Type: history.PhaseBegins, Phase: history.Final},
		}}
		if got := ShortTimeout(run); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
