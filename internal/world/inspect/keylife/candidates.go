package keylife

import (
	"bytes"
	"slices"
)

// How far from its key a value is looked for, in bytes.
const (
	textAfter, textBefore     = 512, 128
	binaryAfter, binaryBefore = 48, 24
	listAfter                 = 64 << 10
)

// A field is a place for an integer in some format, as far as that can be told without knowing the format.
type field struct {
	lead     uint64 // the bytes before the integer, such as `Value":"` or a tag
	position int32  // from the key: in bytes if binary, or else in integers with the same lead; negative before the key
	encoding encoding
	medium   medium
	implied  bool // see occurrence
	counted  bool // the digits follow their length
}

// A candidate is an integer that may be a value.
type candidate struct {
	span
	field field
	value int64
}

// A scanner lists the candidates in a record.
type scanner struct {
	*record
	payloads bool // values are large
	collects bool
	visit    func(candidate)
}

// around visits the integers between a record's i-th key and its neighbors.
func (s scanner) around(i int) {
	key := s.keys[i]
	after, before := span{key.to, min(key.to+textAfter, len(s.text))}, span{max(key.from-textBefore, 0), key.from}
	if s.collects {
		after.to = min(key.to+listAfter, len(s.text))
	}
	if isDigit(key.key[0]) { // any integer looks like a key
		after.to = min(after.to, key.to+textBefore)
	} else {
		if i > 0 {
			before.from = max(before.from, s.keys[i-1].to)
		}
		if i+1 < len(s.keys) {
			after.to = min(after.to, s.keys[i+1].from)
		}
	}
	base := field{medium: s.medium, implied: key.implied()}
	s.decimals(after, base, 1)
	s.decimals(before, base, -1)
	if !s.binary || s.payloads {
		return
	}
	for at := max(before.from, key.from-binaryBefore); at < key.from; at++ {
		base.position = int32(at - key.from)
		s.binaries(span{at, key.from}, base, s.text[max(at-1, 0):at])
	}
	for at := key.to; at < min(after.to, key.to+binaryAfter); at++ {
		base.position = int32(at - key.to)
		s.binaries(span{at, after.to}, base, s.text[max(at-1, key.to):at])
	}
}

// everywhere visits all integers in text, and the binary ones whose preceding bytes are wanted.
func (s scanner) everywhere(wanted func(lead uint64) bool) {
	const leadBytes = 3
	base := field{medium: s.medium}
	s.decimals(span{0, len(s.text)}, base, 0)
	for at := 0; s.binary && !s.payloads && at < len(s.text); at++ {
		base.lead = pack(s.text[max(at-leadBytes, 0):at])
		if wanted(base.lead) {
			s.binaries(span{at, len(s.text)}, base, nil)
		}
	}
}

// binaries visits the integers that begin a span. The tag is part of the field if their length varies.
func (s scanner) binaries(within span, f field, tag []byte) {
	for f.encoding = asBig64; f.encoding < numEncodings; f.encoding++ {
		if f.encoding == asVarint && len(tag) > 0 {
			f.lead = pack(tag)
		}
		if value, size := f.encoding.read(s.text[within.from:within.to]); size > 0 {
			s.visit(candidate{span{within.from, within.from + size}, f, value})
		}
	}
}

// decimals visits the runs of digits that begin in a span. The direction leads away from the key, and is 0 without one.
func (s scanner) decimals(within span, f field, direction int32) {
	var buffer [32]span
	runs := buffer[:0]
	for at := within.from; at < within.to; at++ {
		if isDigit(s.text[at]) {
			end := skip(s.text, at, isDigit)
			if !bytes.HasPrefix(s.text[end:], []byte("‹")) { // the end of base64Mark
				runs = append(runs, span{at, end})
			}
			at = end
		}
	}
	if direction < 0 {
		slices.Reverse(runs)
	}
	leads := make([]uint64, 0, len(buffer))
	for _, run := range runs {
		f.lead, f.position = leadOf(s.text[within.from:run.from]), direction
		for _, lead := range leads {
			if lead == f.lead {
				f.position += direction
			}
		}
		if direction != 0 && len(leads) < cap(leads) {
			leads = append(leads, f.lead)
		}
		s.digits(run, f)
	}
}

func (s scanner) digits(run span, f field) {
	digits := s.text[run.from:run.to]
	if s.payloads {
		if rest := s.text[run.to:]; bytes.HasPrefix(rest, []byte("_‹")) {
			run.to += bytes.Index(rest, []byte(endMark)) + len(endMark)
			f.encoding = asPayload
			s.visit(candidate{run, f, decimal(digits)})
		}
		return
	}
	if run.from > 0 && isControl(s.text[run.from-1]) { // a length, after which binary data may look like more digits
		if length := int(s.text[run.from-1]); length > 0 && length <= len(digits) {
			digits, run.to = digits[:length], run.from+length
			f.counted = true
		}
	}
	s.visit(candidate{run, f, decimal(digits)})
	if value := hexText(digits); value != noValue {
		f.encoding = asHexText
		s.visit(candidate{run, f, value})
	}
}

// leadOf returns the last characters of a text, back to a digit or a binary byte.
func leadOf(text []byte) uint64 {
	text = bytes.TrimSuffix(text, []byte(base64Mark))
	text = text[max(len(text)-8, 0):]
	return pack(text[skipBack(text, len(text), func(c byte) bool { return isPlain(c) && !isDigit(c) }):])
}

func pack(p []byte) (packed uint64) {
	for _, c := range p {
		packed = packed<<8 | uint64(c)
	}
	return packed
}
