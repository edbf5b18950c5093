package fromfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// createLease names the optional step that precedes grant, for systems in which a lease is an object of its own.
const createLease history.Kind = "create-lease"

// isKV reports whether a client step belongs to the kv, watch or lease workload.
func isKV(kind history.Kind) bool { return kvop.Kinds[kind].Object != "" || kind == createLease }

// kvFields are the template fields of those steps, besides Key and Value.
type kvFields struct {
	selection
	If                    []condition
	Then, Else            []txnStep
	TTLSeconds, TTLMillis int64
	Lease                 int64
	WaitMillis            int64
	Progress              bool
}

// A selection is a kv.Query without its Key, which is empty if Prefix is not.
type selection struct {
	Prefix    string
	End       string // the first key after those with the prefix
	Revision  int64
	Limit     int
	CountOnly bool
}

type txnStep struct {
	selection
	Op    history.Kind
	Key   string
	Value int64
}

// A condition has one of Value, Revision and Absent.
type condition struct {
	Key             string
	Value, Revision int64
	Absent          bool
}

func newTxnStep(s kv.Step) txnStep {
	step := txnStep{selection{Revision: s.Revision, Limit: s.Limit, CountOnly: s.CountOnly}, s.Kind, s.Key, s.Value}
	if last := len(s.Key) - 1; s.Prefix && last >= 0 { // keys are ASCII
		step.Key, step.Prefix, step.End = "", s.Key, s.Key[:last]+string(rune(s.Key[last]+1))
	}
	return step
}

func newCondition(c kv.Condition) condition {
	switch c.Test {
	case kv.HasValue:
		return condition{Key: c.Key, Value: c.Operand}
	case kv.HasRevision:
		return condition{Key: c.Key, Revision: c.Operand}
	default:
		return condition{Key: c.Key, Absent: true}
	}
}

// with returns the question with the fields of a request.
func (q question) with(r kvop.Request) question {
	step := newTxnStep(r.Step)
	q.Key, q.Values, q.kvFields = step.Key, []int64{r.Value}, kvFields{
		selection: step.selection, Lease: r.Lease, WaitMillis: r.Wait.Milliseconds(), Progress: r.Progress,
		TTLSeconds: int64((r.TTL + time.Second - 1) / time.Second), TTLMillis: r.TTL.Milliseconds(),
	}
	if t := r.Txn; t != nil {
		q.If, q.Then, q.Else = xslices.Map(t.If, newCondition), xslices.Map(t.Then, newTxnStep), xslices.Map(t.Else, newTxnStep)
	}
	return q
}

// exampleTxn gives a transaction's templates something to index when they are validated.
func exampleTxn() kvFields {
	return kvFields{If: make([]condition, 3), Then: make([]txnStep, 4), Else: make([]txnStep, 1)}
}

// render returns the text of all that the steps would send. A nil step sends nothing.
func render(q question, steps ...*step) (all string) {
	for _, s := range steps {
		if s != nil {
			words, err := fill(s.texts(), q)
			all += fmt.Sprintf("%q %v %s", words, err, s.SQL.describe(q))
		}
	}
	return all
}

// texts returns the templates of the step's request, other than SQL.
func (s *step) texts() []text {
	texts := slices.Concat([]text{s.Address, s.HTTP, s.Body}, s.Redis, s.Run, s.Args)
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		texts = append(texts, s.Headers[name])
	}
	return texts
}

// ignoredField returns the name of a field of the request that has no influence on what the steps send, or "".
// The system would answer another request than the history records, which the checker would take for a violation.
func ignoredField(q question, r kvop.Request, steps ...*step) string {
	sent := render(q.with(r), steps...)
	p := &perturbation{unnoticed: func() bool { return render(q.with(r), steps...) == sent }}
	switch r.Kind {
	case kv.Renew: // by its key or by its ID
		return ""
	case kv.Events: // the other fields were checked with the watch
		alter(p, ".Progress", &r.Progress, false)
		return p.ignored
	case kv.Grant:
		alter(p, ".TTLSeconds or .TTLMillis", &r.TTL, r.TTL+time.Hour)
	case kv.Transact:
		for i := range r.Txn.If {
			p.condition(&r.Txn.If[i])
		}
	}
	for step := range r.Steps() {
		p.step(step, r.Txn != nil)
	}
	return p.ignored
}

// A perturbation alters one field of a request at a time, to find one that the templates do not use.
type perturbation struct {
	unnoticed func() bool
	ignored   string
}

func alter[T comparable](p *perturbation, name string, field *T, to T) {
	if original := *field; p.ignored == "" && original != to {
		*field = to
		if p.unnoticed() {
			p.ignored = name
		}
		*field = original
	}
}

func (p *perturbation) step(s *kv.Step, inTxn bool) {
	if s.Prefix {
		alter(p, ".Prefix", &s.Key, s.Key+"x")
	} else if s.Key != "" {
		alter(p, ".Key", &s.Key, s.Key+"x")
	}
	alter(p, ".Value", &s.Value, 2*s.Value) // doubling leaves an unset field alone
	alter(p, ".Revision", &s.Revision, 2*s.Revision)
	alter(p, ".Limit", &s.Limit, 2*s.Limit)
	alter(p, ".CountOnly", &s.CountOnly, false)
	for _, kind := range []history.Kind{kv.Put, kv.Delete, kv.Get} {
		if inTxn && (kind != kv.Get || !kvop.IsRead(*s)) {
			alter(p, ".Op of a step", &s.Kind, kind)
		}
	}
}

func (p *perturbation) condition(c *kv.Condition) {
	alter(p, ".Key of a condition", &c.Key, c.Key+"x")
	name := map[kv.Test]string{kv.HasValue: ".Value", kv.HasRevision: ".Revision", kv.IsAbsent: ".Absent"}[c.Test] + " of a condition"
	alter(p, name, &c.Operand, 2*c.Operand)
	if c.Test == kv.IsAbsent {
		alter(p, name, &c.Test, kv.HasValue)
	}
}

// unsupported returns the error for a request that was not sent, because the client lacks something.
func unsupported(format string, arguments ...any) error {
	return harness.Definite(fmt.Errorf("%s: %w", fmt.Sprintf(format, arguments...), errors.ErrUnsupported))
}
