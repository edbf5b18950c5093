package account

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// maxAccounts is the most accounts that a bank can have.
const maxAccounts = 1000

// Add adds a completed operation of a client, and returns its reads in a slice that is valid until the next call. It
// ignores unknown kinds and malformed values, which the models report.
func (a *Account) Add(client int, op *history.Operation) []*Read {
	a.added = a.added[:0]
	if op.Outcome == history.Fail {
		compares := op.Kind == history.CompareAndSet || op.Kind == history.CreateIfAbsent
		if compares && op.Output.Len() == 1 && !a.rules.Versioned { // it reports the value that it found
			a.see(a.object(Name{Key: op.Key}), op.Output.At(0), op)
		}
		return nil
	}
	switch op.Kind {
	case history.Write, history.CompareAndSet, history.CreateIfAbsent,
		history.Add, history.Remove, history.Append, history.Enqueue, history.Increment, history.Transfer:
		a.addUpdate(op)
	case history.Delete:
		a.update(op, "", Register, Update{Removes: true})
	case history.Read, history.ReadAll:
		a.addRead(op)
	case history.ReadLog:
		a.addPage(client, op)
	case history.Dequeue:
		a.addDequeue(op)
	case history.Transact:
		a.addTransaction(op)
	case kv.Get, kv.Range, kv.Put, kv.Delete, kv.Transact:
		a.addKV(op)
	}
	return a.added
}

func (a *Account) addUpdate(op *history.Operation) {
	input := Scalars(op.Input)
	if len(input) == 0 {
		return
	}
	u := Update{Value: input[len(input)-1], Removes: op.Kind == history.Remove, from: -1}
	switch op.Kind {
	case history.Add, history.Remove, history.Append:
		a.update(op, "", Collection, u)
	case history.Enqueue:
		a.update(op, "", Queue, u)
	case history.Increment:
		a.update(op, "", Sum, u)
	case history.Transfer:
		if len(input) == 3 && min(input[0], input[1]) >= 0 && max(input[0], input[1]) < maxAccounts {
			u.from, u.to = int32(input[0]), int32(input[1])
			a.update(op, "", Sum, u)
		}
	default:
		a.addWrite(op, input, u)
	}
}

func (a *Account) addWrite(op *history.Operation, input []int64, u Update) {
	if a.rules.Versioned && op.Outcome == history.OK && op.Output.Len() > 0 {
		u.version = max(op.Output.At(0), 0)
	}
	if op.Kind == history.CompareAndSet && len(input) == 2 {
		u.swaps, u.expected = true, input[0]
	}
	if u.swaps && op.Outcome == history.OK {
		a.see(a.object(Name{Key: op.Key}), u.expected, op)
	}
	if !u.swaps || u.expected != u.Value || a.rules.Versioned {
		a.update(op, "", Register, u)
	}
}

func (a *Account) addRead(op *history.Operation) {
	if op.Outcome != history.OK {
		return
	}
	r := Read{Op: op, Values: Scalars(op.Output), Partial: !op.Input.IsNone()}
	if a.rules.Versioned && len(r.Values) > 0 {
		r.version, r.Values = max(r.Values[0], 0), r.Values[1:]
	}
	a.read("", r)
}

// A pager is a client that reads a log.
type pager struct {
	client int
	key    string
}

// pages are the entries that a pager has read from the start of a log, up to the offset next.
type pages struct {
	values []int64
	next   int64
}

// addPage adds a partial read, unless the page completes a client's pass over the whole log.
func (a *Account) addPage(client int, op *history.Operation) {
	if op.Outcome != history.OK || op.Input.Len() != 2 {
		return
	}
	who, first, limit := pager{client, op.Key}, op.Input.At(0), op.Input.At(1)
	pass := a.pages[who]
	delete(a.pages, who)
	continues := pass != nil && 0 < first && first <= pass.next
	if !continues {
		pass = &pages{}
	}
	for entry := range slices.Chunk(op.Output.Ints(), 2) {
		pass.values = append(pass.values, entry[len(entry)-1])
		pass.next = entry[0] + 1
	}
	fromStart, ended := continues || first <= 0, int64(op.Output.Len()/2) < limit
	if fromStart && !ended {
		a.pages[who] = pass
	}
	a.read("", Read{Op: op, Values: pass.values, Partial: !fromStart || !ended})
}

// addDequeue adds a read of what has been taken so far. It is partial unless the queue was empty.
func (a *Account) addDequeue(op *history.Operation) {
	o := a.object(Name{Key: op.Key})
	if op.Outcome != history.OK {
		o.unsure++
		return
	}
	element := Scalars(op.Output)
	if len(element) > 0 {
		if o.taken == nil {
			o.taken = map[int64]int{}
		}
		o.taken[element[len(element)-1]]++
	}
	a.read("", Read{Op: op, Partial: len(element) > 0})
}

// addTransaction leaves out the writes that the transaction overwrites, and the reads of its own updates.
func (a *Account) addTransaction(op *history.Operation) {
	all := steps(op)
	for i, s := range all {
		updates := func(other step) bool { return other.does != "r" && other.key == s.key }
		u := Update{Removes: len(s.values) == 0}
		if !u.Removes {
			u.Value = s.values[len(s.values)-1]
		}
		switch {
		case s.does == "r" && op.Outcome == history.OK && !op.Output.IsNone() && !slices.ContainsFunc(all[:i], updates):
			a.read(s.key, Read{Op: op, Values: s.values})
		case s.does == "append" && !u.Removes:
			a.update(op, s.key, Collection, u)
		case s.does == "w" && !slices.ContainsFunc(all[i+1:], updates):
			a.update(op, s.key, Register, u)
		}
	}
}

func (a *Account) addKV(op *history.Operation) {
	request, err := kvop.ParseRequest(op)
	if err != nil {
		return
	}
	if op.Outcome != history.OK { // either branch may have run
		for step := range request.Steps() {
			if !kvop.IsRead(*step) {
				a.update(op, step.Key, Register, Update{Value: step.Value, Removes: step.Kind == kv.Delete})
			}
		}
		return
	}
	reply, err := kvop.ParseReply(&request, op.Output)
	if err != nil {
		return
	}
	ran, results := []kv.Step{request.Step}, []kv.Result{reply.Result}
	if txn := request.Txn; txn != nil && reply.Succeeded {
		ran, results = txn.Then, reply.Steps
	} else if txn != nil {
		ran, results = txn.Else, reply.Steps
	}
	updated := false
	for i, step := range ran {
		reported, deletes := i < len(results), step.Kind == kv.Delete
		switch {
		case !kvop.IsRead(step):
			updated = true
			a.update(op, step.Key, Register, Update{Value: step.Value, Removes: deletes, idle: deletes && reported && results[i].Count == 0})
		case reported && !updated && step.Revision == 0 && !step.CountOnly:
			a.addKVRead(op, step.Query, results[i].Entries)
		}
	}
}

// addKVRead adds a read of each key that the query returned, or would have returned if it existed.
func (a *Account) addKVRead(op *history.Operation, q kv.Query, entries []kv.Entry) {
	last := ""
	for _, e := range entries {
		last = max(last, e.Key)
		a.read(e.Key, Read{Op: op, Values: []int64{e.Value}})
	}
	candidates := a.Objects
	if !q.Prefix {
		candidates = []*Object{a.object(Name{op.Key, q.Key})}
	}
	limited := q.Limit > 0 && len(entries) >= q.Limit
	for _, o := range candidates {
		covered := o.Key == op.Key && kvop.Matches(q, o.Part) && (!limited || o.Part < last)
		if covered && !slices.ContainsFunc(entries, func(e kv.Entry) bool { return e.Key == o.Part }) {
			a.read(o.Part, Read{Op: op})
		}
	}
}
