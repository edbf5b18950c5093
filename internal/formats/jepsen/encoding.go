package jepsen

import "encoding/binary"

// Values stay encoded between parsing and conversion, because the model is known only
// once the whole file has been read, and a datum takes 56 bytes for each integer.
//
// A value begins with a byte that is its kind, or smallIntegers plus a small integer.
// After the kind comes a varint for an integer; a length and that many bytes for anything
// with a text; a length and that many values for a collection; and for a tagged value,
// the tag as a text and then the value. Lengths are unsigned varints.
const smallIntegers = 16

func appendInteger(to []byte, number int64) []byte {
	if uint64(number) < 256-smallIntegers {
		return append(to, byte(number+smallIntegers))
	}
	return binary.AppendVarint(append(to, byte(integer)), number)
}

func appendText(to []byte, of kind, content []byte) []byte {
	return append(binary.AppendUvarint(append(to, byte(of)), uint64(len(content))), content...)
}

// appendDatum encodes a value that was decoded.
func appendDatum(to []byte, d datum) []byte {
	switch d.kind {
	case absent, null:
		return append(to, byte(null))
	case integer:
		return appendInteger(to, d.number)
	case vector, list, set, mapping:
		to = binary.AppendUvarint(append(to, byte(d.kind)), uint64(len(d.items)))
	default:
		to = appendText(to, d.kind, []byte(d.text))
	}
	for _, item := range d.items {
		to = appendDatum(to, item)
	}
	return to
}

// encodedText returns the text of an encoded string, keyword, symbol or literal, and nil
// for any other value.
func encodedText(value []byte) []byte {
	if of := kind(value[0]); of < text || of > literal {
		return nil
	}
	length, at := uvarint(value, 1)
	return value[at : at+int(length)]
}

func uvarint[T string | []byte](in T, at int) (number uint64, next int) {
	for shift := 0; ; shift += 7 {
		c := in[at]
		number, at = number|uint64(c&0x7f)<<shift, at+1
		if c < 0x80 {
			return number, at
		}
	}
}

// A decoder turns encoded values into datums, whose texts share the memory of the encoding.
type decoder struct{ items []datum }

// reuse invalidates the items of all datums decoded so far.
func (r *decoder) reuse() { r.items = r.items[:0] }

func (r *decoder) decode(in string) (d datum) {
	r.into(&d, in, 0)
	return d
}

// into decodes the value at a position, and returns the position after it.
func (r *decoder) into(d *datum, in string, at int) int {
	first := in[at]
	if first >= smallIntegers {
		*d = datum{kind: integer, number: int64(first - smallIntegers)}
		return at + 1
	}
	*d = datum{kind: kind(first)}
	if d.kind == null {
		return at + 1
	}
	number, at := uvarint(in, at+1)
	count := int(number)
	switch d.kind {
	case integer:
		d.number = int64(number>>1) ^ -int64(number&1)
		return at
	case text, keyword, symbol, literal:
		d.text = in[at : at+count]
		return at + count
	case tagged:
		d.text, at, count = in[at:at+count], at+count, 1
	}
	if cap(r.items)-len(r.items) < count {
		r.items = make([]datum, 0, max(count, min(2*cap(r.items), 1<<16), 16))
	}
	end := len(r.items) + count
	items := r.items[len(r.items):end:end]
	r.items, d.items = r.items[:end], items
	for i := range items {
		at = r.into(&items[i], in, at)
	}
	return at
}

// A fieldName is a field of an operation that the reader knows.
type fieldName uint8

const (
	unknownField fieldName = iota
	valueField
	keyField
	sawField
	errorField
	nodeField
	familyField
	rebalanceField
	// The parser interprets the rest, and does not keep them encoded.
	typeField
	functionField
	processField
	timeField
	indexField
	finalField
	ignoredField
)

// fields are the values of an event by their fieldName. They are encoded as a sequence
// of names, a byte each, and values.
type fields [typeField]datum

func (r *decoder) fields(into *fields, in string) {
	for name := range into {
		if into[name].kind != absent {
			into[name] = datum{}
		}
	}
	for at := 0; at < len(in); {
		at = r.into(&into[in[at]], in, at+1)
	}
}
