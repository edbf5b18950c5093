package jepsen

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// An event is a line of the nemesis.
type event struct {
	f     string
	value datum
	own   *history.Family // :family, of a user's own
}

// A pairing matches invocations with completions, and accounts for every other entry.
type pairing struct {
	calls
	moments   blocks[moment] // all events in file order
	faults    []event
	processes map[int]*processState
	named     []string       // processes that are not integers; the first is math.MinInt until renumber
	numbers   map[string]int // of those
	shapes    map[uint64]bool
	pending   int
	mapped    map[string]bool // the fields of Options.Fields that were found
	hasExtras bool            // some client's event has an unknown field

	index     int64 // the last :index
	unindexed bool  // some event has no :index, or not a greater one than the event before
	closing   byte  // of the collection that holds the events, if one does

	torn         string
	skipped      lineRanges
	markers      markers
	afterSkipped bool // the previous entry was skipped
	firstMap     int  // the first skipped line that looks like an operation in EDN or JSON
	uninvoked    int  // operations that have only a completion
	invoked      bool // the file has had an invocation
	// unpaired is the error of the first completion of a register's operation that has no invocation. It applies
	// unless the file turns out to be a history of registers without any invocations.
	unpaired error
}

type processState struct {
	open     int    // its pending call, or -1
	shape    uint64 // of that call's invocation
	retired  int    // the line of its :info
	invoking bool   // it has had an invocation
	bare     int    // the line of a completion without an invocation
}

func newPairing(limit int64) *pairing {
	return &pairing{calls: calls{memory: memory{limit: limit}}, processes: map[int]*processState{}, numbers: map[string]int{}, shapes: map[uint64]bool{}, mapped: map[string]bool{}, index: -1}
}

// take adds the entries of a batch.
func (p *pairing) take(b *batch, linesBefore int) error {
	p.largest = max(p.largest, b.largest)
	for _, name := range b.mapped {
		p.mapped[name] = true
	}
	for i := range b.entries {
		e := &b.entries[i]
		e.line += linesBefore
		if err := p.add(e, b.encoded[e.from:e.to]); err != nil {
			return at(e.line, err)
		}
	}
	if b.last && b.err == nil && p.closing != 0 && p.torn == "" {
		p.torn = fmt.Sprintf("the file ends after line %d without a closing %q", linesBefore+b.lines+1, p.closing)
	}
	if err := p.memory.use(len(b.encoded) + len(b.entries)*bytesPerEvent); err != nil {
		return at(linesBefore+b.lines, err)
	}
	return nil
}

func (p *pairing) add(e *entry, encoded string) error {
	if e.doubtful && e.what != invocation && !p.completes(e) {
		e.what = skipped
	}
	afterSkipped := p.afterSkipped
	p.afterSkipped = e.what == skipped
	switch {
	case e.what == bracket:
		return p.bracket(e.bracket)
	case e.what == marker:
		p.markers.add(e)
		if p.records.len == 0 && p.markers.lines.count > maxLeadingMarkers {
			return p.markers.nothingElse()
		}
		return nil
	case e.what == truncated, e.what == skipped && e.unterminated && p.records.len > 0 && (p.pending > 0 || !afterSkipped):
		p.torn = fmt.Sprintf("line %d is truncated", e.line)
		return nil
	case e.what == skipped:
		if p.skipped.add(e.line); e.isMap && p.firstMap == 0 {
			p.firstMap = e.line
		}
		return nil
	case e.open && !p.isWhole(e, encoded):
		p.torn = fmt.Sprintf("line %d has no line break and may be truncated (add one if it is complete)", e.line)
		return nil
	case e.role == noRole && !e.isTransaction():
		return errors.New("the operation has no :process" + e.mappingAdvice("process"))
	case e.role == noRole && e.what == invocation && p.anonymousPending():
		return errors.New("the operation has no :process, and another without one is pending, so their completions are ambiguous")
	case e.f == "":
		return errors.New("the operation has no :f" + e.mappingAdvice("f"))
	case p.records.len == math.MaxInt32 || len(p.faults) == math.MaxInt32:
		return fmt.Errorf("the history has more than %d operations", math.MaxInt32)
	}
	p.unindexed = p.unindexed || !e.indexed || e.index <= p.index
	if p.index = e.index; e.time.unit == noTime && e.indexed {
		e.time.value = e.index + 1 // see refuseShuffledIndex
	}
	if e.role == nemesisRole || e.role == namedRole && e.what == unknownOutcome && !p.completes(e) && !p.needsNoInvocation(e) {
		p.fault(e, encoded)
		return nil
	}
	if !e.valued && e.unknown != "" && (e.what == success && needsValue(e.f) || e.what == invocation && e.f == "txn") {
		return fmt.Errorf("the :%s has no :value, but a field :%s; rename that field or map it with --field value=FIELD, or add :value nil if there is no value", clip(e.f), clip(e.unknown))
	}
	p.hasExtras = p.hasExtras || e.unknown != ""
	state := p.stateOf(e)
	if e.what == invocation {
		return p.invoke(e, state, encoded)
	}
	return p.complete(e, state, encoded)
}

// mappingAdvice completes an error about a missing field if the event has an unknown one.
func (e *entry) mappingAdvice(meaning string) string {
	if e.unknown == "" {
		return ""
	}
	return "; if another field has that meaning, name it with --field " + meaning + "=FIELD"
}

func (e *entry) isTransaction() bool { return e.f == "txn" || e.shape == transactionShape }

// needsValue reports whether the :value of an :ok is what the function returned.
func needsValue(f string) bool {
	return slices.Contains(observing, f) && f != "acquire" && f != "release" && f != "use"
}

func (p *pairing) bracket(c byte) error {
	switch {
	case p.closing == 0 && c == '[':
		p.closing = ']'
	case p.closing == 0 && c == '(':
		p.closing = ')'
	case c == p.closing:
		p.closing = 0
	case c == '[' || c == '(':
		return errors.New("a nested collection is not an operation; want a map such as {:type :invoke, :process 0, :f :read, :value nil}")
	default:
		return fmt.Errorf("unexpected %q", c)
	}
	return nil
}

func (p *pairing) fault(e *entry, encoded string) {
	var values fields
	new(decoder).fields(&values, strings.Clone(encoded))
	made := event{f: e.f, value: values[valueField]}
	var own history.Family
	if json.Unmarshal([]byte(values[familyField].text), &own) == nil { // else the word is another's
		made.own = &own
	}
	p.moments.add(moment{time: e.time.value, unit: e.time.unit, of: int32(len(p.faults)), nemesis: true})
	p.faults = append(p.faults, made)
}

// completes reports whether the entry's process has a pending call of its function.
func (p *pairing) completes(e *entry) bool {
	process, known := e.process, true
	if e.role == namedRole {
		process, known = p.numbers[e.name]
	}
	state := p.processes[process]
	return known && state != nil && state.open >= 0 && p.records.at(state.open).f == e.f
}

// anonymousPending reports whether a transaction without a :process awaits its completion.
func (p *pairing) anonymousPending() bool {
	process, known := p.numbers[""]
	return known && p.processes[process].open >= 0
}

// stateOf returns the state of the entry's process, and numbers one that has no number.
// A transaction without a :process gets one of its own.
func (p *pairing) stateOf(e *entry) *processState {
	if e.role != numberedRole {
		number, known := p.numbers[e.name]
		if !known || e.role == noRole && !p.anonymousPending() {
			number = math.MinInt + len(p.named)
			p.named, p.numbers[e.name] = append(p.named, e.name), number
		}
		e.process = number
	}
	state := p.processes[e.process]
	if state == nil {
		state = &processState{open: -1}
		p.processes[e.process] = state
		p.memory.used += bytesPerProcess
	}
	return state
}

// who names the entry's process in an error.
func (e *entry) who() string {
	if e.role == numberedRole {
		return "p" + strconv.Itoa(e.process)
	}
	if e.role == noRole {
		return "a client without a :process"
	}
	return "process " + clip(e.name)
}

func (p *pairing) invoke(e *entry, state *processState, encoded string) error {
	switch {
	case p.unpaired != nil:
		return p.unpaired
	case state.retired != 0:
		return fmt.Errorf("%s invokes :%s after its :info on line %d; that operation may still be running, so the client must continue with a new process number", e.who(), clip(e.f), state.retired)
	case state.open >= 0:
		r := p.records.at(state.open)
		return fmt.Errorf("%s invokes :%s, but its :%s on line %d is still pending", e.who(), clip(e.f), clip(r.f), r.line)
	case state.bare != 0:
		return fmt.Errorf("%s invokes :%s, but its completion on line %d has no invocation; record all of its invocations, or none", e.who(), clip(e.f), state.bare)
	}
	state.open, state.shape, state.invoking = p.records.len, e.shape, true
	p.invoked = true
	p.pending++
	p.records.add(record{line: e.line, process: e.process, f: e.f, invocation: encoded, final: e.final})
	p.moments.add(moment{time: e.time.value, unit: e.time.unit, of: int32(state.open)})
	return nil
}

// sessionFunctions are those of a register whose completions are enough to know what they did.
var sessionFunctions = []string{"read", "get", "write", "put", "cas", "delete"}

// needsNoInvocation reports whether a completion may stand alone, as far as the file has been read.
func (p *pairing) needsNoInvocation(e *entry) bool {
	return e.isTransaction() || !p.invoked && slices.Contains(sessionFunctions, e.f)
}

// updatesRegisters reports whether some call updates a register. Reads alone could be those of any model.
func (p *pairing) updatesRegisters() bool {
	return slices.ContainsFunc(p.samples, func(i int32) bool {
		f := p.records.at(int(i)).f
		return slices.Contains(sessionFunctions, f) && !needsValue(f)
	})
}

func (p *pairing) complete(e *entry, state *processState, encoded string) error {
	if state.open < 0 {
		unpaired := func() error {
			return fmt.Errorf("%s completes :%s, but it has no pending operation", e.who(), clip(e.f))
		}
		switch {
		case state.invoking || !p.needsNoInvocation(e):
			return unpaired()
		case state.retired != 0:
			return fmt.Errorf("%s completes :%s after its :info on line %d; that operation may still be running, so the client must continue with a new process number", e.who(), clip(e.f), state.retired)
		case !e.isTransaction() && p.unpaired == nil:
			p.unpaired = at(e.line, unpaired())
		}
		state.open, state.bare = p.records.len, e.line
		p.records.add(record{line: e.line, process: e.process, f: e.f, uninvoked: true})
		p.uninvoked++
		p.pending++
	}
	r := p.records.at(state.open)
	if r.f != e.f {
		return fmt.Errorf("%s completes :%s, but its pending operation is the :%s on line %d", e.who(), clip(e.f), clip(r.f), r.line)
	}
	r.completed, r.completion, r.final = e.line, encoded, r.final || e.final
	switch e.what {
	case success:
		r.outcome = history.OK
	case failure:
		r.outcome = history.Fail
	default:
		state.retired = e.line
	}
	p.moments.add(moment{time: e.time.value, unit: e.time.unit, of: int32(state.open), completes: true})
	p.sample(state, e.shape)
	state.open = -1
	p.pending--
	return nil
}

// sample notes the pending call of a process if it is the first of its shape. The guess
// of a model also looks at the elements of every :add.
func (p *pairing) sample(state *processState, completion uint64) {
	r := p.records.at(state.open)
	shape := mixText(mix(mix(state.shape, completion), uint64(r.outcome)), r.f)
	if r.f == "add" || !p.shapes[shape] {
		p.shapes[shape] = true
		p.samples = append(p.samples, int32(state.open))
	}
}

// isWhole decides whether the value that ends a log without a line break is complete. It is
// if it repeats its invocation, or if it was written and no longer value begins with it.
func (p *pairing) isWhole(e *entry, encoded string) bool {
	if e.what != success || !p.completes(e) {
		return false
	}
	if p.records.at(p.stateOf(e).open).invocation == encoded {
		return true
	}
	var r decoder
	var values fields
	r.fields(&values, encoded)
	last, written, longer := values[valueField].String(), false, false
	var visit func(d datum)
	visit = func(d datum) {
		for _, item := range d.items {
			visit(item)
		}
		if d.kind > null && len(d.items) == 0 {
			value := d.String()
			written, longer = written || value == last, longer || value != last && strings.HasPrefix(value, last)
		}
	}
	for i := range p.records.len {
		if p.records.at(i).f == "add" { // a counter returns sums, which are not in the file
			return false
		}
		r.reuse()
		r.fields(&values, p.records.at(i).invocation)
		visit(values[valueField])
	}
	return written && !longer
}

// finish samples the calls that are still pending and numbers the named processes. It
// returns notes on what the history does not show.
func (p *pairing) finish() (notes []string) {
	for _, process := range slices.Sorted(maps.Keys(p.processes)) {
		if state := p.processes[process]; state.open >= 0 {
			p.sample(state, 0)
		}
		p.nextProcess = max(p.nextProcess, process+1)
	}
	slices.Sort(p.samples)
	if p.skipped.count > 0 {
		notes = append(notes, "Skipped as not an operation: "+p.skipped.String()+".")
	}
	if p.markers.lines.count > 0 {
		notes = append(notes, p.markers.note())
	}
	if p.unpaired != nil {
		notes = append(notes, "The history has no invocations, so only the order within each process is known, and guarantees about real time cannot be checked.")
	} else if p.uninvoked > 0 {
		notes = append(notes, fmt.Sprintf("%d of the transactions have no invocation, so each may have begun at any time after the previous one of its process.", p.uninvoked))
	}
	for i := 0; len(p.named) > 0 && i < p.records.len; i++ {
		if r := p.records.at(i); r.process < lowestProcess {
			r.process = r.process - math.MinInt + p.nextProcess
		}
	}
	var names []string
	for i, name := range p.named {
		if name != "" {
			names = append(names, fmt.Sprintf("p%d is %s", p.nextProcess+i, clip(name)))
		}
	}
	p.nextProcess += len(p.named)
	if len(names) > 0 {
		notes = append(notes, "Named processes were numbered: "+strings.Join(plural.Abridge(names, mostListed), ", ")+".")
	}
	return notes
}

// mostListed bounds the lists in notes.
const mostListed = 10

// lineRanges counts ascending line numbers and keeps the first ranges of them.
type lineRanges struct {
	count  int
	ranges [][2]int
	more   bool
}

func (l *lineRanges) add(line int) {
	l.count++
	switch n := len(l.ranges); {
	case n > 0 && l.ranges[n-1][1] == line-1:
		l.ranges[n-1][1] = line
	case n < mostListed:
		l.ranges = append(l.ranges, [2]int{line, line})
	default:
		l.more = true
	}
}

func (l *lineRanges) String() string {
	var parts []string
	for _, r := range l.ranges {
		part := strconv.Itoa(r[0])
		if r[1] > r[0] {
			part += "-" + strconv.Itoa(r[1])
		}
		parts = append(parts, part)
	}
	switch {
	case l.count == 1:
		return "line " + parts[0]
	case l.more:
		return fmt.Sprintf("lines %s, … (%d in all)", strings.Join(parts, ", "), l.count)
	}
	return "lines " + strings.Join(parts, ", ")
}

// clip bounds what an error quotes.
func clip(name string) string {
	const limit = 40
	if len(name) > limit {
		name = strings.ToValidUTF8(name[:limit], "") + "…"
	}
	return strings.Trim(strconv.Quote(name), `"`)
}
