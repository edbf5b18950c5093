package jepsen

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxExtras limits the unknown fields that a history may have.
const maxExtras = 256

// An extra summarizes an unknown field of the clients' operations.
type extra struct {
	name string
	line int // the first that has it

	invocations, completions int  // events in which it is not nil
	pairs, changes           int  // calls that have it in both events, and those in which it differs
	notTime                  bool // some value is neither a number nor a date
}

// surveyExtras returns the unknown fields in the order of their first use.
func (c *calls) surveyExtras() ([]*extra, error) {
	var all []*extra
	var d decoder
	byName, invoked := map[string]*extra{}, map[*extra]datum{}
	for i := range c.records.len {
		r := c.records.at(i)
		visit := func(encoded string, line int, completes bool) {
			d.extras(encoded, func(name string, value datum) {
				x := byName[name]
				if x == nil {
					x = &extra{name: strings.Clone(name), line: line}
					byName[x.name], all = x, append(all, x)
				}
				if value.kind <= null {
					return
				}
				x.notTime = x.notTime || stampOf(value).unit == noTime
				if !completes {
					x.invocations, invoked[x] = x.invocations+1, value
					return
				}
				x.completions++
				if before, ok := invoked[x]; ok {
					x.pairs++
					if !equal(&before, &value) {
						x.changes++
					}
				}
			})
		}
		d.reuse()
		clear(invoked)
		visit(r.invocation, r.line, false)
		visit(r.completion, r.completed, true)
		if len(all) > maxExtras {
			return nil, at(r.line, fmt.Errorf("the operations have more than %d unknown fields; remove them, or move them into one field named :debug", maxExtras))
		}
	}
	return all, nil
}

// ignoredNote lists the fields that were not used.
func ignoredNote(extras []*extra) string {
	if len(extras) == 0 {
		return ""
	}
	names := xslices.Map(extras[:min(len(extras), mostListed)], func(x *extra) string { return clip(x.name) })
	if len(extras) > mostListed {
		names = append(names, fmt.Sprintf("… (%d in all)", len(extras)))
	}
	return "Ignored fields: " + strings.Join(names, ", ") + ". Use --field if one is a key or a time."
}

// isNamed reports whether one of the words in the field's name is in a list. The words of
// "wallTime_ns" are wall, time and ns.
func (x *extra) isNamed(list []string) bool {
	return slices.ContainsFunc(wordsOf(x.name), func(word string) bool { return slices.Contains(list, word) })
}

func wordsOf(name string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range name {
		if unicode.IsUpper(r) && unicode.IsLower(previous) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return strings.FieldsFunc(spaced.String(), func(r rune) bool { return !unicode.IsLetter(r) })
}
