package jepsen

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// stepMembers are the meanings of the members of a micro-operation that is a map.
var stepMembers = map[string]fieldName{
	"f": functionField, "op": functionField, "type": functionField, "kind": functionField,
	"key": keyField, "k": keyField,
	"value": valueField, "values": valueField, "val": valueField, "v": valueField, "result": valueField,
}

// stepFunctions gives each name of a micro-operation's function its usual spelling.
var stepFunctions = map[string]string{"r": "r", "read": "r", "get": "r", "w": "w", "write": "w", "put": "w", "append": "append"}

// rewriteSteps encodes a transaction's value such as [{:f :r, :key 1}] again as [[:r 1]], the only form that the models know.
// The values of other functions are data, whatever they look like.
func (b *batch) rewriteSteps(r *reading) error {
	encoded := b.out[r.value[0]:r.value[1]]
	if r.role == nemesisRole || !beginsWithMap(encoded) {
		return nil
	}
	f := strings.ToLower(r.f)
	isData := f != "txn" && isFunction(f)
	invokesRead := f == "read" && r.what == invocation
	if isData && !invokesRead {
		return nil
	}
	b.decoder.reuse()
	steps := b.decoder.decode(string(encoded))
	for i := range steps.items {
		step, err := b.stepOf(steps.items[i])
		switch {
		case err == nil:
			steps.items[i] = step
		case (f == "txn" || i > 0) && r.what <= success:
			return fmt.Errorf("micro-operation %d %w", i+1, err)
		default: // It is no transaction, or one whose value does not matter.
			return nil
		}
	}
	if invokesRead {
		return errors.New("the :read has maps as micro-operations; give every transaction the function :txn")
	}
	b.out = slices.Replace(b.out, r.value[0], r.value[1], appendDatum(nil, steps)...)
	return nil
}

// beginsWithMap reports whether an encoded value is a sequence whose first item is a map.
func beginsWithMap(value []byte) bool {
	if len(value) == 0 || kind(value[0]) != vector && kind(value[0]) != list {
		return false
	}
	count, first := uvarint(value, 1)
	return count > 0 && kind(value[first]) == mapping
}

// stepOf returns a micro-operation as a vector. An unknown member is an error, because it may be the result, or a part of the key.
func (b *batch) stepOf(d datum) (datum, error) {
	if d.kind != mapping {
		return d, nil
	}
	var parts [ignoredField]datum
	for pair := range slices.Chunk(d.items, 2) {
		switch meaning := b.stepMeaning(pair[0].text); {
		case meaning == ignoredField:
		case meaning == unknownField:
			return d, b.unknownMember(memberName(pair[0]))
		case parts[meaning].kind <= null:
			parts[meaning] = pair[1]
		case pair[1].kind > null:
			return d, fmt.Errorf("has two members that mean :%s; leave one out with --field ignore=NAME", fieldNames[meaning])
		}
	}
	does := stepFunctions[string(plainWord([]byte(parts[functionField].text)))]
	if does == "" || parts[keyField].kind <= null {
		return d, errors.New(`needs a key, and r, w or append as its function, as in {"f":"append","key":"x","value":1}`)
	}
	items := []datum{{kind: keyword, text: does}, parts[keyField]}
	if parts[valueField].kind != absent {
		items = append(items, parts[valueField])
	}
	return datum{kind: vector, items: items}, nil
}

// memberName returns a member's key for a message. A collection is not printed, because it may be huge.
func memberName(key datum) string {
	if len(key.items) > 0 {
		return "…"
	}
	return clip(cmp.Or(key.text, key.String()))
}

func (b *batch) unknownMember(name string) error {
	asValue := "value=" + name
	if !b.mapping.replaced[valueField] {
		asValue = "value=value," + asValue // The operation's own field keeps its meaning.
	}
	return fmt.Errorf("has the unknown member %s; pass --field %s if it is the value, or --field ignore=%[1]s", name, asValue)
}

// stepMeaning returns what a member of a micro-operation means. Options.Fields adds to the usual names.
func (b *batch) stepMeaning(spelled string) fieldName {
	name := plainWord([]byte(spelled))
	usual, mapped := stepMembers[string(name)], b.mapping.meaning[string(name)]
	if mapped == ignoredField {
		return mapped
	}
	if mapped == functionField || mapped == keyField || mapped == valueField {
		return b.meaningOf(name)
	}
	return usual
}
