package transactions

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// name is a key's in a sentence, which is one line. One that begins with a colon was a keyword
// in Jepsen.
func name(key string) string {
	var text string
	if json.Unmarshal([]byte(key), &text) != nil || strings.ContainsFunc(text, unicode.IsControl) {
		text = key
	}
	if strings.HasPrefix(text, ":") {
		return text
	}
	return sentence.KeyName(text)
}

// A narrator tells of transactions. A process stands for its transaction; where it has
// several in one sentence, the time tells them apart.
type narrator struct {
	sentence.Teller
	*observation
	told []int32
	met  map[int32]bool
}

// who is "p3 (via n1 at 1.234 s)" when it is told of first, and "p3" afterwards.
func (n *narrator) who(t int32) string {
	o := n.operations[t]
	again := slices.ContainsFunc(n.told, func(other int32) bool { return other != t && n.operations[other].Process == o.Process })
	moment := o.Complete
	if o.Outcome == history.Info {
		moment = o.Invoke
	}
	detail := ""
	if !n.met[t] {
		detail += sentence.Through(o)
	}
	if !n.met[t] || again {
		detail += n.At(moment)
	}
	n.met[t] = true
	if n.Run.History.SessionsOnly && o.Outcome == history.OK { // There are no times to identify it by.
		position := xslices.Count(n.operations[:t+1], func(other *history.Operation) bool { return other.Process == o.Process && other.Outcome == history.OK })
		return fmt.Sprintf("p%d.%d", o.Process, position)
	}
	if detail == "" {
		return fmt.Sprintf("p%d", o.Process)
	}
	return fmt.Sprintf("p%d (%s)", o.Process, strings.TrimSpace(detail))
}

// found is what a read found at a key: "x = [3,7]".
func (n *narrator) found(key int32, text string) string {
	const limit = 60
	x := &n.objects[key]
	if len(text) > limit {
		_, end, _ := strings.Cut(text[len(text)-limit:], ",")
		text = "…," + end
	}
	switch {
	case x.list:
		text = "[" + text + "]"
	case text == "":
		text = "nothing"
	}
	return name(x.name) + " = " + text
}

// cycle has a clause for each transaction of a cycle: what it came after, and what it did not
// see. Others tell of one that has neither.
func (n *narrator) cycle(links []link) string {
	var clauses []string
	for i, next := range links {
		before := links[(i+len(links)-1)%len(links)]
		if before.kind == rw && next.kind != rw {
			continue
		}
		clause := n.who(next.from)
		if before.kind != rw {
			clause += n.did(before)
		}
		switch {
		case next.kind != rw:
		case before.kind == wr && before.write == next.write:
			clause += " in one read but not in another"
		case before.kind != rw:
			clause += ", but" + n.did(next)
		default:
			clause += n.did(next)
		}
		clauses = append(clauses, clause)
	}
	return strings.Join(clauses, ", and ") + ": these dependencies form a cycle" + known(links)
}

// known is what people call some cycles (Berenson et al. 1995: A5B; Cerone, Bernardi & Gotsman 2015).
func known(links []link) string {
	kinds := xslices.Map(links, func(l link) kind { return l.kind })
	switch {
	case slices.Equal(kinds, []kind{rw, rw}):
		return " (write skew)"
	case slices.Equal(kinds, []kind{rw, wr, rw, wr}):
		return " (long fork)"
	}
	return ""
}

// did is what a link says of its later transaction, or of the one that missed a write.
func (n *narrator) did(l link) string {
	var w write
	var key string
	if l.write != none {
		w = n.writes[l.write]
		key = name(n.objects[w.key].name)
	}
	switch l.kind {
	case ww:
		return fmt.Sprintf(" wrote %d to %s after %s had written to it", w.value, key, n.who(l.from))
	case wr:
		return fmt.Sprintf(" saw the %d that %s wrote to %s", w.value, n.who(l.from), key)
	case rw:
		return fmt.Sprintf(" did not see the %d that %s wrote to %s", w.value, n.who(l.to), key)
	case process:
		return fmt.Sprintf(" came after %s in the same process", n.who(l.from))
	}
	from, to := n.operations[l.from], n.operations[l.to]
	return fmt.Sprintf(" began%s%s had been acknowledged", strings.TrimPrefix(n.After(to.Invoke-from.Complete), ","), n.who(l.from))
}
