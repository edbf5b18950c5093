package transactions

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// none stands for a transaction, write or node that is not there.
const none = -1

// An observation is what the transactions of one history did and saw. Transactions are
// numbered by their invocation, keys and writes as they came.
type observation struct {
	operations []*history.Operation
	// committed are those that were acknowledged, and those of unknown outcome of which
	// somebody saw a write (Kingsbury & Alvaro 2020: a write that a committed transaction
	// read is a committed one).
	committed []bool
	objects   []object
	writes    []write
	reads     []read
	findings  []finding
	refuted   map[anomaly.Name]bool
	repeats   bool // see errRepeats
	mostLooks int  // at edges, when a cycle of one class is searched

	claimed     set           // the levels that get the whole time budget
	needed      set           // the levels that are checked at all
	exceptions  bool          // the claim allows some anomalies by name
	memory      *court.Memory // for the search
	firstWindow int32         // of the search
	accessed    *accesses     // see accesses
	completions []int32       // see byAcknowledgement
	estimate    []int32       // see estimatedOrder
	estimated   bool

	keys     keyTable
	byValue  []valued            // writes, by key and value
	byKey    []int32             // where those of each key begin
	failures map[element][]int32 // writes of what another transaction wrote, too
	timed    bool                // see observeBy
}

// A valued is a write and its value.
type valued struct {
	value int64
	id    int32
}

type element struct {
	key   int32
	value int64
}

// A write is of one value, or one element of a list.
type write struct {
	transaction, key int32
	value            int64
	place            int32 // among the versions of a list, from 1; 0 if nobody saw it, none if it may be one of several
	next             int32 // of its transaction, to this key; or none
}

// A read is one that tells of other transactions.
type read struct {
	transaction, key int32
	text             string // the elements of a list, or a register's value; empty for nothing
	next             int32  // the first write of its transaction to the key after it, or none
	wrote            int32  // the last such write before the key is read again, or none
	place            int32  // of the version in a list's order; none if it is not in that
	again            int32  // how many reads were noted when its transaction last read the same there
	earlier          int32  // its transaction's previous read of the key with no write in between, or none
}

// An object is what one key names.
type object struct {
	name     string  // as JSON
	longest  string  // of the lists that were read
	observer int32   // who read that
	order    []int32 // the writes of a list in their order; none for what no committed transaction wrote
	agreed   int32   // how many versions of the order no read contradicts
	list     bool
	register bool

	// What the transaction that used it last knows of it.
	whole bool // it has read it, or written a register: saw, and then added
	user  int32
	wrote int32
	read  int32  // the read by which others come to know of it
	early int32  // its last read since its last write, or none; see read.earlier
	saw   string // what it read
	added []byte // what it appended since
}

// observe takes a history in, and finds what is wrong whatever the order of transactions.
func observe(operations []*history.Operation) (*observation, error) {
	return observeBy(operations, true)
}

// observeBy is like observe. Without real time, a read can have seen a write that was retried later.
func observeBy(operations []*history.Operation, realTime bool) (*observation, error) {
	h := &observation{
		operations: operations, committed: make([]bool, len(operations)), refuted: map[anomaly.Name]bool{}, mostLooks: manyLooks,
		claimed: implying(history.StrictSerializable), needed: everyLevel, memory: court.NewMemory(math.MaxInt64), firstWindow: smallestWindow,
		failures: map[element][]int32{}, timed: realTime,
	}
	writeSteps, readSteps := 0, 0 // estimates, so that the slices need not be copied as they grow
	for _, o := range operations {
		text := cmp.Or(newCursor(o.Input).rest, newCursor(o.Output).rest)
		for i := strings.IndexByte(text, '['); i >= 0; i = strings.IndexByte(text, '[') {
			if text = text[i+1:]; strings.HasPrefix(text, reads) {
				readSteps++
			} else if strings.HasPrefix(text, `"`) {
				writeSteps++
			}
		}
	}
	h.writes, h.reads = make([]write, 0, writeSteps), make([]read, 0, readSteps)
	for i, o := range operations {
		if err := h.take(int32(i), o); err != nil {
			return nil, court.Reason(fmt.Sprintf("p%d's transaction at %s %s", o.Process, timespan.InSeconds(o.Invoke), err))
		}
	}
	h.index()
	if err := h.order(); err != nil {
		return h, err
	}
	for _, o := range operations {
		if o.Outcome == history.Info && o.Input.IsNone() && h.refuted[anomaly.PhantomRead] {
			return nil, court.Reason(fmt.Sprintf("a read returned a value with no known writer, and p%d's transaction at %s has an unknown outcome and no recorded input; record the micro-operations of every invocation",
				o.Process, timespan.InSeconds(o.Invoke)))
		}
	}
	if h.repeats {
		return nil, errRepeats
	}
	return h, nil
}

// take takes in one transaction. One that was acknowledged tells what it read; of others,
// nobody knows.
func (h *observation) take(t int32, o *history.Operation) error {
	h.committed[t] = o.Outcome == history.OK
	told, tells := o.Output, o.Outcome == history.OK && !o.Output.IsNone()
	if !tells {
		told = o.Input
	}
	c := newCursor(told)
	for s, more := c.next(); more; s, more = c.next() {
		key := h.key(s.key)
		x := &h.objects[key]
		if x.user != t {
			x.user, x.whole, x.saw, x.added, x.wrote, x.read = t, false, "", x.added[:0], none, none
			x.early = none
		}
		err := error(nil)
		switch {
		case s.does != reads:
			err = h.write(t, key, s)
		case tells:
			err = h.read(t, key, s)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case c.bad:
		return fmt.Errorf(`is malformed: %.60s; want a list of ["append",KEY,INTEGER], ["w",KEY,INTEGER] or ["r",KEY,VALUE]`, told)
	case !tells || o.Input.IsNone() || sameSteps(o.Input, told):
		return nil
	case !sameWrites(o.Input, told):
		return fmt.Errorf("was invoked as %.60s but returned different writes: %.60s", o.Input, told)
	}
	return fmt.Errorf("was invoked as %.60s but returned different reads: %.60s; a completion must list the micro-operations of its invocation, in order", o.Input, told)
}

func (h *observation) key(name string) int32 {
	key := h.keys.number(name)
	if int(key) == len(h.objects) {
		if len(h.objects) == cap(h.objects) { // doubling copies less than append does
			h.objects = slices.Grow(h.objects, len(h.objects))
		}
		h.objects = append(h.objects, object{name: name, user: none, observer: none})
	}
	return key
}

func (h *observation) write(t, key int32, s step) error {
	x := &h.objects[key]
	x.list, x.register = x.list || s.does == appends, x.register || s.does == writes
	value, err := strconv.ParseInt(s.value, 10, 64)
	if s.does == writes && s.value == nothing {
		h.repeats = true
	} else if err != nil {
		return fmt.Errorf("writes %.40s to %s; want an integer", s.value, name(x.name))
	}
	id := int32(len(h.writes))
	h.writes = append(h.writes, write{t, key, value, 0, none})
	if x.wrote != none {
		h.writes[x.wrote].next = id
	}
	x.wrote = id
	if x.read != none {
		h.reads[x.read].wrote = id
	}
	for ; x.early != none; x.early = h.reads[x.early].earlier {
		h.reads[x.early].next = id
	}
	if s.does == appends {
		x.added = extend(x.added, s.value)
	} else {
		x.whole, x.saw = true, s.value
	}
	return nil
}

// index sorts the writes by their values. Each value must tell who wrote it (Kingsbury & Alvaro
// 2020: recoverability); only one that failed may be written again.
func (h *observation) index() {
	byKey := model.Collect(len(h.objects), func(add func(int32, valued)) {
		for i := range h.writes {
			add(h.writes[i].key, valued{h.writes[i].value, int32(i)})
		}
	})
	h.byValue, h.byKey = byKey.All, byKey.Begin
	for key := range int32(len(h.objects)) {
		all := h.byValue[h.byKey[key]:h.byKey[key+1]]
		slices.SortFunc(all, func(a, b valued) int {
			if a.value != b.value {
				return cmp.Compare(a.value, b.value)
			}
			return cmp.Compare(a.id, b.id)
		})
		for i := 1; i < len(all); i++ {
			if all[i].value != all[i-1].value {
				continue
			}
			version, before, id := element{key, all[i].value}, all[i-1].id, all[i].id
			switch {
			case h.failed(h.writes[id].transaction):
				h.failures[version] = append(h.failures[version], id)
				all[i].id = before
			case h.failed(h.writes[before].transaction):
				h.failures[version] = append(h.failures[version], before)
			default:
				h.repeats = true
			}
		}
	}
}

// writeOf returns the write of a value; of several, the one that did not fail.
func (h *observation) writeOf(version element) (id int32, known bool) {
	all := h.byValue[h.byKey[version.key]:h.byKey[version.key+1]]
	after := sort.Search(len(all), func(i int) bool { return all[i].value > version.value })
	if after == 0 || all[after-1].value != version.value {
		return none, false
	}
	return all[after-1].id, true
}

// failed tests committed first, because that slice is small enough to stay in the cache.
func (h *observation) failed(t int32) bool {
	return !h.committed[t] && h.operations[t].Outcome == history.Fail
}

// read notes a read, unless the transaction could have answered it by itself: it must see
// what it has read and written before (Cerone, Bernardi & Gotsman 2015: the axiom INT).
func (h *observation) read(t, key int32, s step) error {
	x := &h.objects[key]
	text := s.value
	switch inner, isList := strings.CutPrefix(text, "["); {
	case text == nothing:
		text = ""
	case isList:
		x.list, text = true, strings.TrimSuffix(inner, "]")
	default:
		x.register = true
	}
	if x.list && x.register {
		return fmt.Errorf("uses %s both as a list and as a register", name(x.name))
	}
	follows := ends(text, x.added)
	own := x.whole && follows && joined(text, x.saw, x.added)
	if x.whole && !own || !follows {
		added := string(x.added)
		shown := foreign(text, added)
		if x.whole {
			_, shown = difference(text, join(x.saw, added))
		}
		h.find(finding{name: anomaly.Internal, told: []int32{t}, keys: []int32{key}, shown: shown, text: func(n *narrator) string {
			return fmt.Sprintf("%s read %s, which contradicts the transaction's own earlier reads or writes of that key", n.who(t), n.found(key, text))
		}})
	}
	if !own {
		x.read = int32(len(h.reads))
		h.reads = append(h.reads, read{t, key, text, none, none, none, x.read, x.early})
		x.early = x.read
	} else if x.read != none && x.wrote == none {
		h.reads[x.read].again = int32(len(h.reads))
	}
	x.whole, x.saw, x.added = true, text, x.added[:0]
	return nil
}

// A finding is an anomaly, with what proves it.
type finding struct {
	name   anomaly.Name
	told   []int32 // transactions, the one at fault first
	keys   []int32 // on which they contradict each other
	shown  string  // elements that matter beside those that the transactions wrote
	scope  scope   // the order that it contradicts
	text   func(*narrator) string
	cycle  []link // if it is one
	closed bool   // the witness is told alone, without the writers of what those read
}

// find notes a finding; of one anomaly, a few are enough.
func (h *observation) find(f finding) {
	h.refuted[f.name] = true
	same := xslices.Count(h.findings, func(other finding) bool { return other.name == f.name })
	if same < model.PerKey {
		h.findings = append(h.findings, f)
	}
}
