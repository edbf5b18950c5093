package keylife

import (
	"bytes"
	"slices"

	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// shortestDistinct is the length from which a key is unlikely to occur by chance.
const shortestDistinct = 3

// An occurrence is a key in a record. Its span is empty if the key is in the request or in the file's name instead.
type occurrence struct {
	span
	key string
}

func (o occurrence) implied() bool { return o.from == o.to }

// A keyIndex finds the keys of a history.
type keyIndex struct {
	keys    map[string]string
	starts  [256]bool
	lengths []int // descending
	writes  *writes
}

func newKeyIndex(w *writes) *keyIndex {
	x := &keyIndex{keys: map[string]string{}, writes: w}
	for key := range w.keys {
		if key != "" {
			x.keys[key] = key
			x.starts[key[0]] = true
			x.lengths = append(x.lengths, len(key))
		}
	}
	slices.Sort(x.lengths)
	x.lengths = slices.Compact(x.lengths)
	slices.Reverse(x.lengths)
	return x
}

func (x *keyIndex) find(text []byte) (found []occurrence) {
	for at := 0; at < len(text); at++ {
		if !x.starts[text[at]] {
			continue
		}
		if key := x.keyAt(text, at); key != "" {
			o := occurrence{span{at, at + len(key)}, key}
			if bytes.HasSuffix(text[:at], []byte(aging.KeyPrefix)) {
				o.key = aging.KeyPrefix + key
			}
			found = append(found, o)
			at = o.to - 1
		}
	}
	return found
}

// keyAt returns the key that begins at a position, or "". Digits may follow a key if they are its value, or binary data.
func (x *keyIndex) keyAt(text []byte, at int) (doubtful string) {
	if at > 0 && isDigit(text[at]) && isDigit(text[at-1]) {
		return ""
	}
	for _, length := range x.lengths {
		end := at + length
		if end > len(text) {
			continue
		}
		key := x.keys[string(text[at:end])]
		if key == "" || length < shortestDistinct && isLetter(key[0]) && at > 0 && isLetter(text[at-1]) {
			continue
		}
		after := skip(text, end, isDigit)
		if after == end {
			return key
		}
		if !isDistinct(key) {
			continue
		}
		if _, written := x.writes.times[Item{key, decimal(text[end:after])}]; written {
			return key
		}
		if doubtful == "" && at > 0 && !isPlain(text[at-1]) {
			doubtful = key
		}
	}
	return doubtful
}

// within reports whether a text has a key that cannot be there by chance.
func (x *keyIndex) within(text []byte) bool {
	return slices.ContainsFunc(x.find(text), func(o occurrence) bool { return isDistinct(o.key) })
}

func isDistinct(key string) bool { return len(key) >= shortestDistinct && !isDigit(key[0]) }

// implied returns the only key of a record's request or file name, or nil.
func (x *keyIndex) implied(r *record) []occurrence {
	var outer []occurrence
	if r.request != nil {
		outer = r.request.keys
	} else if r.finalName != "" {
		outer = x.find(decoder{keys: x}.decode([]byte(r.finalName), 0).text)
	}
	if len(outer) == 0 || slices.ContainsFunc(outer, func(o occurrence) bool { return o.key != outer[0].key }) {
		return nil
	}
	return []occurrence{{key: outer[0].key}}
}
