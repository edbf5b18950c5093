package sentence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Teller tells what operations on an object did, and when, if the run has times.
type Teller struct {
	Run *history.Run
	Key string
	// Elements are those that matter of a set, or a log.
	Elements []int64
	Failures *Failures // may be nil
}

// long is how long an operation may take and be told with one time.
const long = time.Second

// At is " at 3.000 s".
func (t Teller) At(moment time.Duration) string { return t.timed(" at ", moment) }

// Since is " since 3.000 s".
func (t Teller) Since(moment time.Duration) string { return t.timed(" since ", moment) }

// Until is " until 3.000 s".
func (t Teller) Until(moment time.Duration) string { return t.timed(" until ", moment) }

// timed returns the preposition and the moment, or "" if the history has no times.
func (t Teller) timed(preposition string, moment time.Duration) string {
	if t.Run.History.Untimed {
		return ""
	}
	return preposition + timespan.InSeconds(moment)
}

// When is At, of an operation that was acknowledged; but both its times, if it took
// long or if a node or link went bad or came back meanwhile.
func (t Teller) When(o *history.Operation, moment time.Duration) string {
	changes := slices.ContainsFunc(t.Run.Events, func(e history.Event) bool {
		return (e.Type == history.Inject || e.Type == history.Heal || e.Type == history.Crash) && o.Invoke < e.Time && e.Time <= o.Complete
	})
	if t.Run.History.Untimed || !changes && o.Complete-o.Invoke <= long {
		return t.At(moment)
	}
	return fmt.Sprintf(" (invoked at %s, returned at %s)", timespan.InSeconds(o.Invoke), timespan.InSeconds(o.Complete))
}

// After is ", 2.000 s after ", and Before is "2.000 s before".
func (t Teller) After(d time.Duration) string {
	if t.Run.History.Untimed {
		return " after "
	}
	return ", " + gap(d) + " after "
}

func (t Teller) Before(d time.Duration) string {
	if t.Run.History.Untimed {
		return "before"
	}
	return gap(d) + " before"
}

// gap is the time between two operations.
func gap(d time.Duration) string {
	switch {
	case d < time.Microsecond:
		return fmt.Sprintf("%d ns", d.Nanoseconds())
	case d < 100*time.Millisecond:
		return fmt.Sprintf("%.3g ms", float64(d)/float64(time.Millisecond))
	}
	return timespan.InSeconds(d)
}

// Name is the object's, for people: "k3" or "the register", "queue q", "the set".
func (t Teller) Name(kind history.Kind) string {
	if t.Key == "" {
		return "the " + t.BareName(kind)
	}
	return t.BareName(kind)
}

// BareName is Name without an article.
func (t Teller) BareName(kind history.Kind) string {
	object := t.meaning(kind).Object
	switch {
	case t.Key == "":
		return cmp.Or(object, "object")
	case object != "" && object != "register":
		return object + " " + t.Key
	}
	return KeyName(t.Key)
}

// KeyName is a register's or counter's. A key that is no word is told to be one:
// "key 0".
func KeyName(key string) string {
	if first, _ := utf8.DecodeRuneInString(key); unicode.IsLetter(first) {
		return key
	}
	return "key " + key
}

// Did says what an operation was and who did it: "p7 read k3 = 41 through n3".
func (t Teller) Did(o *history.Operation) string {
	who := fmt.Sprintf("p%d", o.Process)
	switch refused := o.Kind == history.CompareAndSet && o.Outcome == history.Fail; {
	case refused && o.Output.IsNone():
		return t.fill(who+"'s compare-and-set"+Through(o)+" found that {object} was not {expected}", o)
	case refused:
		return t.fill(who+"'s failed compare-and-set"+Through(o)+" saw {object} = {output}", o)
	case o.Kind == history.CreateIfAbsent && o.Outcome == history.Fail && o.Output.IsNone():
		return t.fill(who+"'s create-if-absent"+Through(o)+" found that {object} existed", o)
	case o.Kind == history.CreateIfAbsent && o.Outcome == history.Fail:
		return t.fill(who+"'s failed create-if-absent"+Through(o)+" saw {object} = {output}", o)
	case o.Outcome == history.Info:
		return who + " " + t.What(o) + Through(o) + " (outcome unknown)"
	}
	return who + " " + t.What(o) + Through(o)
}

// What says what an operation did, after who did it: "read k3 = 41".
func (t Teller) What(o *history.Operation) string {
	words := t.meaning(o.Kind).Words
	lacks := func(value history.Value, name string) bool {
		return value.IsNone() && strings.Contains(words.Did, name)
	}
	if words.Bare != "" && (lacks(o.Input, "{input}") || lacks(o.Output, "{output}")) {
		return t.fill(words.Bare, o)
	}
	return t.fill(words.Did, o) + t.contents(o)
}

// meaning is the kind's, be it a user's own that has words.
func (t Teller) meaning(kind history.Kind) history.Meaning {
	if own := t.Run.Manifest.Kinds[kind]; own.Words.Did != "" {
		return own
	}
	return history.Kinds(nil).Of(kind)
}

// fill puts an operation into words that history.Words describes.
func (t Teller) fill(words string, o *history.Operation) string {
	values := []string{"{object}", t.Name(o.Kind), "{name}", t.BareName(o.Kind), "{input}", text(o.Input), "{output}", text(o.Output)}
	if o.Input.Len() == 2 {
		values = append(values, "{expected}", fmt.Sprint(o.Input.At(0)), "{new}", fmt.Sprint(o.Input.At(1)))
	}
	return strings.NewReplacer(values...).Replace(words)
}

// text is a value in a sentence: an integer, or the beginning of other JSON.
func text(value history.Value) string {
	const limit = 60
	if value.Len() == 1 {
		return fmt.Sprint(value.At(0))
	}
	if whole := value.String(); len(whole) > limit {
		return oneline.Clip(whole, limit) + "…"
	}
	return value.String()
}

// Had says the same of an operation that came first: "k3 = 57 had been acknowledged
// to p2 through n1".
func (t Teller) Had(o *history.Operation) string {
	if had := t.meaning(o.Kind).Words.Had; had != "" {
		return fmt.Sprintf("%s had been acknowledged to p%d%s", t.fill(had, o), o.Process, Through(o))
	}
	return fmt.Sprintf("p%d had read %s%s%s", o.Process, t.Name(o.Kind), t.contents(o), Through(o))
}

// Dated is Did, with the time.
func (t Teller) Dated(o *history.Operation) string {
	if o.Outcome == history.Info {
		return t.Did(o) + t.At(o.Invoke)
	}
	return t.Did(o) + t.When(o, o.Complete)
}

// contents says which of the elements that matter a read of a set has, or one of a log.
func (t Teller) contents(o *history.Operation) string {
	var has []int64
	switch o.Kind {
	case history.ReadAll:
		has = o.Output.Ints()
	case history.ReadLog:
		for entry := range slices.Chunk(o.Output.Ints(), 2) {
			has = append(has, entry[len(entry)-1])
		}
	default:
		return ""
	}
	var with, without []string
	for _, e := range t.Elements {
		if slices.Contains(has, e) {
			with = append(with, fmt.Sprint(e))
		} else {
			without = append(without, fmt.Sprint(e))
		}
	}
	text := ""
	if len(with) > 0 {
		text = " with " + plural.And(with)
	}
	if len(with) > 0 && len(without) > 0 {
		text += " but"
	}
	if len(without) > 0 {
		text += " without " + plural.And(without)
	}
	return text
}

// Nowhere says why what o observed had not been written: late was invoked too
// late, or else it failed or was never invoked.
func (t Teller) Nowhere(o, late *history.Operation) string {
	if late != nil {
		return fmt.Sprintf("%s %s was invoked", t.Before(late.Invoke-o.Complete), t.Intent(late))
	}
	var observed int64
	switch {
	case o.Kind == history.ReadAll, o.Kind == history.ReadLog:
		observed = t.Elements[0]
	case o.Kind == history.CompareAndSet && o.Outcome != history.Fail:
		observed = o.Input.At(0)
	default:
		observed = o.Output.At(0)
	}
	for _, w := range cmp.Or(t.Failures, new(Failures)).of(t.Run, o.Key) {
		hasValue := w.Input.Len() > 0 && w.Input.At(w.Input.Len()-1) == observed
		if w.Invoke > o.Complete || !t.meaning(w.Kind).Updates || !hasValue {
			continue
		}
		failed := "had failed"
		if w.Complete > o.Complete {
			failed = "failed"
		}
		return fmt.Sprintf("but %s %s%s%s", t.Intent(w), failed, t.At(w.Complete), definite(w))
	}
	return fmt.Sprintf("but no client ever %s %d", t.meaning(o.Kind).Words.Made, observed)
}

// definite quotes the error of an operation that failed, if there is one: where the
// client is wrong about it, the violation is none of the system's.
func definite(o *history.Operation) string {
	text := oneline.Clip(OneLine(o.Error), oneline.QuoteBytes)
	if text == "" {
		return ""
	}
	return fmt.Sprintf(" (%q, which the client reported as a definite failure)", text)
}

// Intent names what an operation was to do: "p2's write of k3 = 57".
func (t Teller) Intent(o *history.Operation) string {
	return fmt.Sprintf("p%d's %s%s", o.Process, t.fill(t.meaning(o.Kind).Words.Asked, o), Through(o))
}

// Through names the node that the client was pinned to, as far as that is known;
// which node served it, only the system knows.
func Through(o *history.Operation) string {
	if o.Node == "" || o.Kind == history.Use { // which is not of the system
		return ""
	}
	if o.ServedBy != "" {
		return " via " + o.Node + " (redirected to " + o.ServedBy + ")"
	}
	return " via " + o.Node
}

// maxTold bounds the operations that a sentence tells of.
const maxTold = 4

// Stale tells of a read that saw older than newer.
func (t Teller) Stale(read, newer *history.Operation) string {
	return t.Did(read) + t.When(read, read.Invoke) + t.After(read.Invoke-newer.Complete) + t.Had(newer)
}

// Lost tells of what newer did, a commit or whatever it is called, and of an
// observer that saw older.
func (t Teller) Lost(observer, newer *history.Operation, what string) string {
	return fmt.Sprintf("%s%s, yet %s%s: %s is lost", t.Had(newer), t.At(newer.Complete), t.Did(observer), t.When(observer, observer.Invoke), what)
}

// Dirty is appended to Lost if what is lost was only known from a read of write. It is empty
// unless the outcome of write is unknown.
func (t Teller) Dirty(write *history.Operation) string {
	if write == nil || write.Outcome != history.Info {
		return ""
	}
	return fmt.Sprintf(" (%s was never acknowledged, so the read that returned it was a dirty read)", t.Intent(write))
}

// Phantom tells of an observer of what had not been written: late was invoked too
// late; nil if nothing wrote it.
func (t Teller) Phantom(observer, late *history.Operation) string {
	return t.Did(observer) + t.When(observer, observer.Complete) + ", " + t.Nowhere(observer, late)
}

// NoOrder tells of operations that no order explains.
func (t Teller) NoOrder(told []*history.Operation) string {
	all := xslices.Map(told[:min(maxTold, len(told))], t.Dated)
	return "no ordering explains these operations: " + List(all, len(told))
}

// List joins the first few of so many clauses: "a, that b, and 3 more".
func List(clauses []string, of int) string {
	text := strings.Join(clauses[:min(maxTold, len(clauses))], ", ")
	if more := of - maxTold; more > 0 {
		text += fmt.Sprintf(", and %d more", more)
	}
	return text
}

// Nodes names those of the operations told, once each and in their order.
func Nodes(told ...*history.Operation) []string {
	routed := xslices.Filter(told, func(o *history.Operation) bool { return o != nil && o.Node != "" })
	return xslices.Distinct(xslices.Map(routed, func(o *history.Operation) string { return o.Node }))
}

// Several is "1 read", "2 reads".
func Several(n int, noun string) string {
	return fmt.Sprintf("%d %s", n, plural.Noun(n, noun))
}

// Few names a few elements: "such as 17, 18 and 19".
func Few(elements []int64) string {
	const few = 3
	names := xslices.Map(elements[:min(few, len(elements))], func(e int64) string { return fmt.Sprint(e) })
	if len(elements) > few {
		return "such as " + plural.And(names)
	}
	return plural.And(names)
}
