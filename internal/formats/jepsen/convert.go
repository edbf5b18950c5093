package jepsen

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// packAbove is the number of operations above which Options.Pack applies.
const packAbove = 50_000

// convert makes operations of calls. It decides what they mean from one call of each shape,
// and then decodes one call at a time.
func (made *Import) convert(all *calls, o Options) error {
	samples, err := all.decode(all.samples)
	if err != nil {
		return err
	}
	if made.Independent, err = isIndependent(samples, o.Independent); err != nil {
		return err
	}
	c := conversion{calls: all, independent: made.Independent, arguments: o.Arguments}
	if err := c.prepareAll(samples); err != nil {
		return err
	}
	var m model
	if o.Model != "" {
		m, err = modelByName(o.Model)
	} else {
		m, made.Why, err = guess(samples)
		if err == nil && m.name == "register" && o.Initial == "" {
			err = confirmRegister(samples)
		} else if m.name == "set" && o.Initial != "" && !slices.ContainsFunc(samples, func(c call) bool { return c.isRead() && c.output.untagged().kind >= vector }) {
			m, err = modelByName("counter") // Only nil was read, and a set has no initial value.
		}
	}
	if err != nil {
		return err
	}
	made.Model, c.functions = m.name, m.functions
	keyed := slices.ContainsFunc(samples, func(c call) bool { return c.key.kind > null })
	if err := c.refuseHiddenKey(all.extras, m.name, keyed); err != nil {
		return err
	}
	if err := made.adapt(&c, samples, &o); err != nil {
		return err
	}
	initial, err := initially(samples, m, o.Initial)
	if err != nil {
		return err
	}
	c.numbers = numbers{next: all.largest, known: map[string]int64{}, names: made.Names}
	c.numbers.avoid(initial)
	switch {
	case m.name == "transactions" && initial.kind != absent:
		c.functions, initial = transactionsFrom(initial), datum{}
		made.note("A key's initial value is shown as nil.")
	case initial.kind == null:
		initial, c.nilIsValue, c.functions = nilValue, true, deleting(c.functions, nilValue)
	case initial.kind == text && o.Initial == "":
		c.functions = deleting(c.functions, initial)
	}
	switch {
	case m.name == "bank":
		err = made.openBank(&c, o)
	case o.Total != "":
		err = fmt.Errorf("the total %.40q applies only to the bank model, but this history uses the %s model", o.Total, m.name)
	case m.name == "register" && o.Initial == "" && slices.ContainsFunc(samples, func(c call) bool { return c.f == "append" }):
		if err = c.decodeAll(); err == nil {
			err = resolveAppends(c.decoded)
		}
	}
	if err != nil {
		return err
	}
	final, note := all.finalPhase()
	made.note(note)
	if final != history.Never && initial.kind != absent {
		final++ // see initialized
	}
	made.Events = withFinalPhase(made.Events, final)
	if o.Pack && all.records.len > packAbove && m.name == "register" && initial.kind == absent {
		made.History.Packed, err = c.packed()
		if made.History.Packed != nil || err != nil {
			return err
		}
	}
	made.History.Operations, err = c.operations(m.name == "transactions")
	if err == nil && initial.kind != absent {
		made.History.Operations, err = c.initialized(made.History.Operations, initial)
	}
	return err
}

// adapt fits the functions of counters, locks and Kafka-style logs to the history. It clears
// o.Initial if it has applied it, and notes what the conversion changes or lacks.
func (made *Import) adapt(c *conversion, samples []call, o *Options) (err error) {
	switch {
	case strings.HasSuffix(made.Model, "counter") && o.Initial != "":
		err, o.Initial = made.openCounter(c, o.Initial), ""
	case c.functions["acquire"].kind != "":
		err = made.chooseTokens(c)
	}
	if i := slices.IndexFunc(samples, lacksPollResult); i >= 0 {
		made.MissingPolls = true
		made.note(fmt.Sprintf("Successful polls without a result, as on line %d, count as empty. If Maelstrom wrote this file, check its directory or history.txt instead.", samples[i].completed))
	}
	has := func(f string) bool { return slices.ContainsFunc(samples, func(c call) bool { return c.f == f }) }
	if has("drain") {
		made.note("A :drain is shown as a dequeue of each element and one that finds the queue empty, each with a new process number.")
	}
	if has("append") && made.Model == "register" {
		made.note("An :append is shown as the cas or write that has the same effect.")
	}
	if c.calls.isLog && has("subscribe") {
		made.note("A text log omits :rebalance-log, so a rebalance during a transaction looks like a skip or a rewind; check history.edn if you have it.")
	}
	return err
}

// confirmRegister refuses to take a history for a register's if its reads return collections
// although none is written, as in Jepsen's causal-reverse workload.
func confirmRegister(calls []call) error {
	isCollection := func(d datum) bool { return d.untagged().kind >= vector }
	var read *call
	for i := range calls {
		switch c := &calls[i]; {
		case c.isRead() && read == nil && c.outcome == history.OK && isCollection(c.output):
			read = c
		case c.f == "cas" && slices.ContainsFunc(c.input.items, isCollection), c.f != "cas" && !c.isRead() && isCollection(c.input):
			return nil
		}
	}
	if read == nil {
		return nil
	}
	return at(read.completed, fmt.Errorf("cannot infer a model: p%d's :%s returns the collection %.40s, but only single values are written; pass --model register if this is a register, or rename the writes to :add if it is a set",
		read.process, clip(read.f), read.output))
}

func (made *Import) openBank(c *conversion, o Options) error {
	if err := c.decodeAll(); err != nil {
		return err
	}
	bank, err := newAccounts(c.decoded, o)
	if err != nil {
		return err
	}
	made.Accounts, made.Bank, c.functions = bank.names(), bank.known, bank.functions()
	return nil
}

// A conversion makes operations of calls by one model.
type conversion struct {
	calls       *calls
	decoded     []call // all calls, for the models that look at them together
	independent bool
	arguments   string // see Options
	nilIsValue  bool
	functions   map[string]function
	numbers     numbers
	keys        map[string]string // what a key stands for, as EDN
	integerKeys map[int64]string
	texts       map[string]string
	processes   int // the first number that no process has
}

// prepare puts the key and the values of a call where a model expects them.
func (c *conversion) prepare(call *call) error {
	if c.independent {
		if err := call.splitTuple(); err != nil {
			return err
		}
	}
	if call.f != "txn" && isTransaction(call.input) {
		call.f = "txn"
	}
	if (call.f == "txn" || call.f == "send" || call.f == "poll") && isKafka(call.input) {
		call.f = kafkaFunction(call.input)
	}
	if err := call.settle(c.arguments); err != nil {
		return err
	}
	if call.input.kind == absent && (call.f == "write" || call.f == "put") {
		return at(call.line, fmt.Errorf("p%d's :%s has no :value; check the spelling of that field, or add :value nil if it wrote nil", call.process, call.f))
	}
	if c.nilIsValue {
		call.valueNil()
	}
	return nil
}

func (c *conversion) prepareAll(calls []call) error {
	for i := range calls {
		if err := c.prepare(&calls[i]); err != nil {
			return err
		}
	}
	return nil
}

func (c *conversion) decodeAll() (err error) {
	if c.decoded, err = c.calls.decode(c.calls.all()); err != nil {
		return err
	}
	return c.prepareAll(c.decoded)
}

// observing are the functions whose completion tells what they found; those of all
// others repeat what they did.
var observing = []string{"read", "get", "dequeue", "drain", "acquire", "release", "use", "generate", "txn", "send", "poll"}

// errStop ends each early.
var errStop = errors.New("stopped")

// each converts a range of calls, in the order of invocations. What it passes to use is
// valid until that returns.
func (c *conversion) each(from, to int, use func(*history.Operation) error) (err error) {
	c.keys, c.integerKeys, c.texts, c.processes = map[string]string{}, map[int64]string{}, map[string]string{}, c.calls.nextProcess
	var reader callReader
	var made []history.Operation
	next := new(call)
	for i := from; i < to; i++ {
		reader.reuse()
		if c.decoded != nil {
			next = &c.decoded[i]
		} else if err = reader.read(next, c.calls.nth(i)); err == nil {
			err = c.prepare(next)
		}
		if err == nil {
			made, err = c.operation(made[:0], next)
		}
		for n := 0; n < len(made) && err == nil; n++ {
			err = use(&made[n])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sizeOf estimates the memory of an operation's values.
func sizeOf(o *history.Operation) (bytes int) {
	for _, value := range [...]history.Value{o.Input, o.Output} {
		bytes += 8 * value.Len()
		if !value.IsInts() {
			bytes += 16 + len(value.String())
		}
	}
	return bytes
}

// charger returns a function that adds bytes, and the names that are new, to the memory in use.
func (c *conversion) charger() func(bytes int) error {
	names := 0
	return func(bytes int) error {
		before := names
		names = len(c.keys) + len(c.texts) + len(c.numbers.known)
		return c.calls.memory.use(bytes + (names-before)*bytesPerName)
	}
}

// packed returns the operations in packed form, or nil if they do not fit it.
func (c *conversion) packed() (packed *history.Packed, err error) {
	before, charge := c.calls.memory.used, c.charger()
	packed = history.Pack(func(yield func(*history.Operation) bool) {
		err = c.each(0, c.calls.records.len, func(o *history.Operation) error {
			if !yield(o) {
				return errStop
			}
			return charge(bytesPerPacked)
		})
	})
	if err != nil && err != errStop {
		return nil, err
	}
	if packed == nil {
		c.calls.memory.used = before
	}
	return packed, nil
}

// operations converts all calls. If separable, each call is one operation that needs nothing
// from the others, unless values have to be numbered.
func (c *conversion) operations(separable bool) ([]history.Operation, error) {
	count, charge := c.calls.records.len, c.charger()
	if err := charge(count * bytesPerOperation); err != nil {
		return nil, err
	}
	operations := make([]history.Operation, count)
	if separable && c.concurrently(operations) {
		return operations, nil
	}
	operations = operations[:0]
	err := c.each(0, count, func(o *history.Operation) error {
		operations = append(operations, *o)
		if len(operations) > count {
			return charge(bytesPerOperation + sizeOf(o))
		}
		return charge(sizeOf(o))
	})
	return operations, err
}

// concurrently converts call i into operations[i] on all cores. It reports false as soon as
// the result might depend on the order of the work: at a value or key that needs a name, or an error.
func (c *conversion) concurrently(operations []history.Operation) bool {
	workers := min(runtime.GOMAXPROCS(0), 1+len(operations)/blockSize)
	budget := &c.calls.memory
	var working sync.WaitGroup
	var failed atomic.Bool
	var used atomic.Int64
	for worker := range workers {
		working.Go(func() {
			own := *c
			own.numbers = numbers{next: math.MaxInt64} // so that it numbers nothing
			next, end, size := len(operations)*worker/workers, len(operations)*(worker+1)/workers, 0
			err := own.each(next, end, func(o *history.Operation) error {
				operations[next], next, size = *o, next+1, size+sizeOf(o)
				if size > 64<<10 || next == end {
					if total := used.Add(int64(size)); failed.Load() || budget.limit > 0 && budget.used+total > budget.limit {
						return errStop
					}
					size = 0
				}
				if o.Key != "" {
					return errStop
				}
				return nil
			})
			if err != nil {
				failed.Store(true)
			}
		})
	}
	working.Wait()
	return !failed.Load()
}

// intern returns one copy of each text, which does not keep the encoded file in memory.
func (c *conversion) intern(text string) string {
	if text == "" {
		return ""
	}
	known, ok := c.texts[text]
	if !ok {
		known = strings.Clone(text)
		c.texts[known] = known
	}
	return known
}

// operation appends what a call did; several operations if it drained a queue.
func (c *conversion) operation(to []history.Operation, call *call) ([]history.Operation, error) {
	fault := func(line int, err error) error {
		return &textfile.LineError{Line: line, Err: fmt.Errorf("p%d's :%s %w", call.process, clip(call.f), err)}
	}
	f, known := c.functions[call.f]
	if call.f == "drain" && c.functions["dequeue"].kind != "" {
		drained, err := c.drain(call)
		if err != nil {
			return nil, fault(call.line, err)
		}
		return append(to, drained...), nil
	}
	if !known {
		names := strings.Join(slices.Sorted(maps.Keys(c.functions)), ", :")
		return nil, &textfile.LineError{Line: call.line, Err: fmt.Errorf("unknown :f :%s (this model supports :%s); try a different --model", clip(call.f), names)}
	}
	key, err := c.key(call.key)
	if err != nil {
		return nil, fault(call.line, err)
	}
	o := history.Operation{
		Process: call.process, Node: c.intern(call.node), Kind: f.kind, Key: key,
		Invoke: call.invoke, Complete: call.complete, Outcome: call.outcome, Error: c.intern(call.failure),
	}
	if call.outcome == history.OK && isKafka(call.output) && (call.f == "send" || call.f == "poll") && kafkaFunction(call.output) != call.f {
		return nil, fault(call.completed, fmt.Errorf("completes with %.40s, which has other micro-operations than its invocation", call.output))
	}
	if o.Input, err = f.input(&c.numbers, call.input); err != nil {
		return nil, fault(call.line, err)
	}
	switch {
	case call.outcome == history.OK:
		o.Output, err = f.output(&c.numbers, call.output)
	case f.kind == history.Send, f.kind == history.Poll, f.kind == history.SendPoll:
		o.Output, err = partialOutput(&c.numbers, f, call)
	case call.outcome == history.Fail && call.saw.kind == vector:
		o.Output, err = elements(&c.numbers, call.saw)
	case call.outcome == history.Fail:
		o.Output, err = optional(&c.numbers, call.saw)
	}
	if err == nil && len(call.rebalances.items) > 0 {
		o.Output, err = withRebalances(&o, call.rebalances)
	}
	if err != nil {
		return nil, fault(call.completed, err)
	}
	return append(to, o), nil
}

// drain returns a dequeue for each element, in the interval of the whole, and one
// that found the queue empty, which is how a drain ends.
func (c *conversion) drain(call *call) ([]history.Operation, error) {
	if call.outcome == history.Info {
		return nil, errors.New("has an unknown outcome, so the elements it removed are unknown and the history cannot be checked")
	}
	key, keyErr := c.key(call.key)
	o := history.Operation{Node: c.intern(call.node), Kind: history.Dequeue, Key: key, Invoke: call.invoke, Complete: call.complete, Outcome: call.outcome}
	if call.outcome == history.Fail {
		o.Process, o.Error = call.process, c.intern(call.failure)
		return []history.Operation{o}, keyErr
	}
	if call.output.kind == keyword && call.output.text == "exhausted" {
		call.output = datum{} // its dequeues stand before it, each by itself
	}
	drained, err := elements(&c.numbers, call.output)
	if err != nil {
		return nil, err
	}
	operations := slices.Repeat([]history.Operation{o}, drained.Len()+1)
	for i := range operations {
		operations[i].Process = c.processes
		if i < drained.Len() {
			operations[i].Output = history.Ints(drained.At(i))
		}
		c.processes++
	}
	return operations, keyErr
}

// key is a string's content, and EDN of anything else; but of two keys that
// would be one, the second is EDN, too.
func (c *conversion) key(d datum) (string, error) {
	if d.kind <= null {
		return "", nil
	}
	if d.kind == integer {
		if key, known := c.integerKeys[d.number]; known {
			return key, nil
		}
	}
	name := d.String()
	key := name
	if stands, taken := c.keys[d.text]; d.kind == text && (!taken || stands == name) {
		key = c.intern(d.text)
	}
	if stands, taken := c.keys[key]; taken && stands != name {
		return "", fmt.Errorf("has key %.40s, which is indistinguishable from %.40s", name, stands)
	}
	if strings.ContainsRune(key, utf8.RuneError) {
		return "", fmt.Errorf("has a key that is not UTF-8: %.40q", key)
	}
	c.keys[key] = name
	if d.kind == integer {
		c.integerKeys[d.number] = key
	}
	return key, nil
}
