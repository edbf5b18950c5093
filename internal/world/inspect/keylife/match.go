package keylife

import (
	"cmp"
	"slices"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Values are small integers, like the indexes, terms and lengths around them. The matcher therefore counts, for each
// field near a key, how often it has a value that a client had written to that key, and trusts the fields that mostly do.

const (
	// sampleKeys is how many keys the matcher learns from, including those that it follows.
	sampleKeys = 8
	// maxSamples limits the distinct integers that are counted for a field.
	maxSamples = 400
	// maxLessons limits how often the matcher learns from a key that it does not follow, in each medium.
	maxLessons = 1000
	// maxBinaryLessons limits the positions in binary data from which it learns about elements, in each medium.
	maxBinaryLessons = 32 << 10
)

// A match is a key with its value, or with noValue.
type match struct {
	Item
	record     *record
	key, value span // in the decoded text
	extent     span // of both, before decoding
	needs      int  // how many bytes of its event complete it
	final      bool // no later match of the record has a value of the key
}

// A tally has the distinct integers of a field.
type tally struct {
	seen map[Item]bool
	hits int
}

type matcher struct {
	query   Query
	writes  *writes
	decoder decoder
	keyless bool
	sample  map[string]*[withClient + 1]int // the lessons so far, by key and medium
	fields  map[field]*tally
	leads   map[uint64]bool // of the trusted binary fields
}

func newMatcher(q Query, w *writes, valueSize int) *matcher {
	m := &matcher{
		query: q, writes: w, decoder: decoder{newKeyIndex(w), valueSize}, keyless: q.Keys[0] == "",
		sample: map[string]*[withClient + 1]int{}, fields: map[field]*tally{}, leads: map[uint64]bool{},
	}
	for _, key := range q.Keys {
		m.sample[key] = new([withClient + 1]int)
	}
	for _, item := range w.order {
		if len(m.sample) < sampleKeys && m.sample[item.Key] == nil && w.times[item].From >= q.From+lead/2 {
			m.sample[item.Key] = new([withClient + 1]int)
		}
	}
	return m
}

// search decodes the records, and adds the matches to their events.
func (m *matcher) search(records []*record) {
	records = slices.DeleteFunc(slices.Clone(records), func(r *record) bool { // the reads of a set are long
		return m.keyless && r.first().Name == cluster.Clients && m.query.callAt(r.first()) == nil
	})
	for _, r := range records {
		r.data = r.takeData()
		r.decoded = m.decoder.decode(r.data, 0)
		r.binary = slices.ContainsFunc(r.text, isControl) || !utf8.Valid(r.text)
		r.keys = m.decoder.keys.find(r.text)
		if len(r.keys) == 0 {
			r.keys = m.decoder.keys.implied(r)
		}
		m.learn(r)
	}
	for f := range m.fields {
		if f.encoding >= asBig64 && m.trust(f) > 0 {
			m.leads[f.lead] = true
		}
	}
	for _, r := range records {
		if m.keyless {
			attach(r, m.elements(r))
		} else {
			attach(r, m.pairs(r))
		}
	}
}

func (m *matcher) scanner(r *record, visit func(candidate)) scanner {
	return scanner{record: r, payloads: m.decoder.valueSize > 0, collects: m.writes.collects, visit: visit}
}

func (m *matcher) learn(r *record) {
	var key string
	s := m.scanner(r, func(c candidate) {
		t := m.fields[c.field]
		if t == nil {
			t = &tally{seen: map[Item]bool{}}
			m.fields[c.field] = t
		}
		item := Item{key, c.value}
		if len(t.seen) == maxSamples || c.value == 0 || t.seen[item] { // 0 often means that there is no value
			return
		}
		t.seen[item] = true
		if m.writes.exists(item, r.last().Time) {
			t.hits++
		}
	})
	if m.keyless {
		lessons := &m.sample[""][r.medium]
		s.everywhere(func(uint64) bool {
			*lessons++
			return *lessons <= maxBinaryLessons
		})
		return
	}
	for i, o := range r.keys {
		if lessons := m.sample[o.key]; lessons != nil && (lessons[r.medium] < maxLessons || slices.Contains(m.query.Keys, o.key)) {
			lessons[r.medium]++
			key = o.key
			s.around(i)
		}
	}
}

// trust returns a number below 1 that grows with the evidence that a field holds values. It is 0 if there is too little.
func (m *matcher) trust(f field) float64 {
	t := m.fields[f]
	if t == nil {
		return 0
	}
	leastHits, leastShare := 1, 0.7
	switch {
	case f.encoding == asPayload:
		leastHits, leastShare = 0, 0
	case m.keyless && f.encoding != asDecimal:
		leastHits, leastShare = 16, 0.98
	case m.keyless: // nearly every small integer is an element
		leastHits, leastShare = min(3, len(m.writes.order)), 0.98
	case f.encoding.isShort() || f.encoding == asHexText:
		leastHits = 4
	case f.lead == 0 && !f.counted || f.implied || f.position < 0:
		leastHits = min(2, len(m.writes.order))
	}
	if t.hits < leastHits || float64(t.hits) < leastShare*float64(len(t.seen)) {
		return 0
	}
	return float64(t.hits+1) / float64(len(t.seen)+3)
}

// accept reports whether a candidate is a value of the key. It may shorten the candidate.
func (m *matcher) accept(r *record, key string, c *candidate) bool {
	at := r.last().Time
	if !m.writes.exists(Item{key, c.value}, at) {
		if c.field.encoding != asDecimal || c.field.counted || isText(r.text[c.to:min(c.to+4, len(r.text))]) || !r.binary {
			return false
		}
		c.value /= 10 // the last digit may be the start of a checksum
		c.to--
		return c.value > 0 && m.writes.exists(Item{key, c.value}, at) && m.trust(c.field) > 0
	}
	if m.trust(c.field) > 0 {
		return true
	}
	if item := (Item{key, c.value}); !c.field.encoding.isShort() && m.query.follows(item) {
		r.doubtful = append(r.doubtful, item)
	}
	return false
}

// elements returns the followed elements in a record.
func (m *matcher) elements(r *record) (found []*match) {
	m.scanner(r, func(c candidate) {
		item := Item{Value: c.value}
		if r.readable && !m.query.follows(item) || !m.accept(r, "", &c) {
			return
		}
		r.readable = true
		if m.query.follows(item) && c.value == item.Value {
			found = append(found, &match{Item: item, key: c.span, value: c.span})
		}
	}).everywhere(func(lead uint64) bool { return m.leads[lead] })
	return found
}

// pairs returns the followed keys in a record, with their values.
func (m *matcher) pairs(r *record) (found []*match) {
	for i, o := range r.keys {
		followed := slices.Contains(m.query.Keys, o.key)
		if !followed && (r.readable || m.sample[o.key] == nil) {
			continue
		}
		var values []candidate
		m.scanner(r, func(c candidate) {
			if m.accept(r, o.key, &c) {
				values = append(values, c)
			}
		}).around(i)
		r.readable = r.readable || len(values) > 0
		if !followed {
			continue
		}
		if len(values) == 0 {
			found = append(found, &match{Item: Item{o.key, noValue}, key: o.span, value: o.span})
		}
		for _, c := range m.choose(o.key, values) {
			found = append(found, &match{Item: Item{o.key, c.value}, key: o.span, value: c.span})
		}
	}
	return found
}

// choose returns the values that belong to one occurrence of a key.
func (m *matcher) choose(key string, values []candidate) []candidate {
	if len(values) < 2 {
		return values
	}
	if values[0].field.position >= 0 { // those before the key may belong to the previous entry
		values = slices.DeleteFunc(values, func(c candidate) bool { return c.field.position < 0 })
	}
	if m.writes.collects {
		return slices.DeleteFunc(values, func(c candidate) bool { return !m.query.follows(Item{key, c.value}) })
	}
	best := slices.MaxFunc(values, func(a, b candidate) int { return cmp.Compare(m.trust(a.field), m.trust(b.field)) })
	values = slices.DeleteFunc(values, func(c candidate) bool { return c.field.encoding != best.field.encoding })
	// A compare-and-set also has the value that it expects, which is the older one.
	newest := slices.MaxFunc(values, func(a, b candidate) int {
		return cmp.Compare(m.writes.times[Item{key, a.value}].From, m.writes.times[Item{key, b.value}].From)
	})
	// Siblings follow each other in fields of the same name.
	values = slices.DeleteFunc(values, func(c candidate) bool {
		const shortestName = 1 << 32
		return c.value == newest.value || c.field.lead != newest.field.lead || c.field.lead < shortestName || c.field.encoding == asPayload
	})
	return append(values, newest)
}

// attach completes the matches of a record, and adds each to the event in which it ends.
func attach(r *record, matches []*match) {
	for _, m := range matches {
		m.record = r
		m.extent = span{r.original(min(m.key.from, m.value.from)), max(r.original(max(m.key.to, m.value.to)), 1)}
		var e *Event
		e, m.needs = r.eventAt(m.extent.to)
		e.matches = append(e.matches, m)
	}
	var ended []string
	for _, m := range slices.Backward(matches) {
		if m.Value != noValue && !slices.Contains(ended, m.Key) {
			m.final = true
			ended = append(ended, m.Key)
		}
	}
}
