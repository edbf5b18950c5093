package jepsen

import (
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"
)

// meanings are the names on the left of the pairs in Options.Fields.
var meanings = map[string]fieldName{
	"process": processField, "type": typeField, "f": functionField, "value": valueField, "key": keyField,
	"time": timeField, "index": indexField, "node": nodeField, "error": errorField, "ignore": ignoredField,
}

// A fieldMap is the parsed form of Options.Fields. The zero value maps nothing.
type fieldMap struct {
	meaning  map[string]fieldName // by the field's name in the file, as plainWord spells it
	replaced [ignoredField]bool   // another field has this meaning
	// containers has every proper prefix of a path, such as "meta" for "meta.node".
	containers map[string]bool
}

func parseFieldMap(pairs string) (fieldMap, error) {
	var m fieldMap
	if pairs == "" {
		return m, nil
	}
	m.meaning, m.containers = map[string]fieldName{}, map[string]bool{}
	for pair := range strings.SplitSeq(pairs, ",") {
		left, right, _ := strings.Cut(pair, "=")
		meaning, known := meanings[strings.ToLower(strings.TrimSpace(left))]
		name := string(plainWord([]byte(strings.TrimSpace(right))))
		if !known || name == "" {
			return m, fmt.Errorf("invalid field mapping %.40q: want MEANING=FIELD, such as key=register, where MEANING is one of %s",
				pair, strings.Join(slices.Sorted(maps.Keys(meanings)), ", "))
		}
		if earlier, again := m.meaning[name]; again && earlier != meaning {
			return m, fmt.Errorf("the field %.40q is mapped twice; give it one meaning", name)
		}
		m.meaning[name] = meaning
		if err := m.addContainers(name); err != nil {
			return m, err
		}
		if meaning != ignoredField {
			m.replaced[meaning] = true
		}
	}
	return m, nil
}

// meaningOf returns what a field of an operation's map means.
func (b *batch) meaningOf(spelled []byte) fieldName {
	if b.mapping.meaning == nil {
		return fieldNamed(spelled)
	}
	plain := plainWord(spelled)
	if meaning, mapped := b.mapping.meaning[string(plain)]; mapped {
		if name := b.intern(plain); !slices.Contains(b.mapped, name) {
			b.mapped = append(b.mapped, name)
		}
		return meaning
	}
	if usual := fieldNamed(spelled); usual == ignoredField || !b.mapping.replaced[usual] {
		return usual
	}
	return unknownField
}

// checkUsed returns an error if the mapping gives a meaning to a field that the file does not have.
func (m fieldMap) checkUsed(found map[string]bool) error {
	for _, name := range slices.Sorted(maps.Keys(m.meaning)) {
		if !found[name] && m.meaning[name] != ignoredField {
			return fmt.Errorf("no operation has the field %.40q that --field names; check its spelling, and write a nested field as in meta.node", name)
		}
	}
	return nil
}

// maxExtra is the size in bytes above which the value of an unknown field is kept only as a hash.
const maxExtra = 64

// keepExtra rewrites the unknown field that is encoded from start on as [name value].
func (b *batch) keepExtra(name string, start int) {
	var room [maxExtra]byte
	value := b.out[start+1:]
	if len(value) <= maxExtra {
		value = append(room[:0], value...)
	} else {
		hash := fnv.New64a()
		hash.Write(value)
		value = appendText(room[:0], text, fmt.Appendf(nil, "#%x", hash.Sum64()))
	}
	b.out = append(appendText(append(b.out[:start+1], byte(vector), 2), text, []byte(name)), value...)
}

// extras calls use with each unknown field of an encoded event.
func (r *decoder) extras(in string, use func(name string, value datum)) {
	var d datum
	for at := 0; at < len(in); {
		name := fieldName(in[at])
		at = r.into(&d, in, at+1)
		if name == unknownField {
			use(d.items[0].text, d.items[1])
		}
	}
}

// extra returns the value of one unknown field of an encoded event.
func (r *decoder) extra(in, name string) (found datum) {
	r.extras(in, func(other string, value datum) {
		if other == name {
			found = value
		}
	})
	return found
}
