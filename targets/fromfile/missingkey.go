package fromfile

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// Some servers report a missing key with an error status other than 404. This file learns that reply from a healthy
// node, which is one that returns the marker keys. A failing node may give the same reply, so the reply only counts if
// it keeps coming while the markers can be read.

// No workload uses these keys.
var (
	markerKeys    = []string{"ready1", "ready2", "ready3"}
	unwrittenKeys = [2]string{"unwritten1", "unwritten2"}
)

// The number of times that a read is repeated, between reads of markers, before its key counts as missing. A node
// that fails requests at random must fail all of those and none of the others.
const (
	usualRepeats   = 3
	carefulRepeats = 12 // after a marker has seemed to be missing
)

// creators lists, for each kind of read, the updates that create its key.
var creators = map[history.Kind][]history.Kind{
	history.Read: {history.Write, history.Increment},
	kv.Get:       {kv.Put},
}

// missingKeys is what the clients of one cluster have observed about missing keys.
type missingKeys struct {
	understood atomic.Bool // a step's answer has recognized a missing key, so there is nothing to learn
	doubted    atomic.Bool // a marker has seemed to be missing

	mu      sync.Mutex
	replies map[cluster.Node]*replyPattern
}

func (m *missingKeys) replyOf(node cluster.Node) *replyPattern {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.replies[node]
}

func (m *missingKeys) learn(node cluster.Node, pattern *replyPattern) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.replies == nil {
		m.replies = map[cluster.Node]*replyPattern{}
	}
	m.replies[node] = pattern
}

// A replyPattern matches the status and the body of an HTTP reply.
type replyPattern struct {
	status int
	body   *regexp.Regexp
}

func (p *replyPattern) matches(r *reply) bool {
	return r.Status == p.status && p.body.MatchString(r.body)
}

const (
	anyWord = `[^\s"]+`
	keyMark = "\x00"
)

// bodyPart matches a word, or the text between two words.
var bodyPart = regexp.MustCompile(anyWord + `|[\s"]+`)

// commonPattern returns the pattern of the replies for two keys, or nil if they are not alike. The key may be any word,
// and so may a word in which they differ, such as the ID of the request.
func commonPattern(a, b *reply) *replyPattern {
	parts := func(r *reply) []string { return bodyPart.FindAllString(strings.ReplaceAll(r.body, r.Key, keyMark), -1) }
	first, second := parts(a), parts(b)
	if a.Status != b.Status || len(first) != len(second) {
		return nil
	}
	for i, part := range first {
		first[i] = strings.ReplaceAll(regexp.QuoteMeta(part), keyMark, anyWord)
		if part != second[i] {
			first[i] = anyWord
		}
	}
	body, err := regexp.Compile("^" + strings.Join(first, "") + "$")
	if err != nil { // The body is not text.
		return nil
	}
	return &replyPattern{status: a.Status, body: body}
}

// mayMeanMissing reports whether a server might use an HTTP status for a missing key.
func mayMeanMissing(status int) bool {
	return status >= http.StatusBadRequest && status <= http.StatusInternalServerError && status != http.StatusTooManyRequests
}

// perform is exchange for an operation of the workload. A read that gets the node's reply for a missing key succeeds
// with no words.
func (d *direct) perform(ctx context.Context, s *step, r *reply) ([]string, error) {
	words, err := d.exchange(ctx, s, r)
	observed := &d.session.missing
	if err == nil && creators[r.Op] != nil && len(words) == 0 {
		observed.understood.Store(true)
	}
	if err == nil || r.answered || !mayMeanMissing(r.Status) {
		return words, err
	}
	lookup, ok := d.newLookup(s, r.question)
	if !ok {
		return words, err
	}
	missing := observed.replyOf(r.Node)
	if missing == nil && !observed.understood.Load() {
		missing = lookup.observe(ctx)
	}
	if missing == nil || !missing.matches(r) {
		return words, err
	}
	if !lookup.confirm(ctx, missing) {
		return nil, fmt.Errorf("the reply for a missing key may mean a failure here (%s)", r.summary())
	}
	return nil, nil
}

// A lookup finds out whether a read got an error reply because its key is missing.
type lookup struct {
	client       *direct
	at           question // of the read
	read, create *step
	createOp     history.Kind
}

// newLookup returns false if the operation is no read of one key, or if the file gives no way to write a marker.
func (d *direct) newLookup(read *step, at question) (lookup, bool) {
	// With "ready: write", the file declares that a missing key looks like any other error.
	if d.system.Ready.word == history.Write || at.Revision != 0 {
		return lookup{}, false
	}
	for _, op := range creators[at.Op] {
		l := lookup{client: d, at: at, read: read, create: d.steps[op], createOp: op}
		if l.create != nil && l.usesKey(read, at.Op) && l.usesKey(l.create, op) {
			return l, true
		}
	}
	return lookup{}, false
}

// own returns the name of one of this file's keys in the cluster.
func (l lookup) own(key string) string { return runenv.Key(l.client.cluster, key) }

// question returns the question of an operation on another key.
func (l lookup) question(op history.Kind, key string) question {
	q := l.at
	q.Op, q.Key, q.Values = op, key, []int64{1}
	return q
}

// usesKey reports whether a step sends its key. One that does not would write the marker over the workload's data.
func (l lookup) usesKey(s *step, op history.Kind) bool {
	return render(l.question(op, markerKeys[0]), s) != render(l.question(op, markerKeys[1]), s)
}

// get reads a key, and reports whether it has a value.
func (l lookup) get(ctx context.Context, key string) (r *reply, found bool) {
	r = &reply{question: l.question(l.at.Op, key)}
	words, err := l.client.exchange(ctx, l.read, r)
	return r, err == nil && len(words) > 0
}

// writeMarkers reports whether the node has acknowledged a write of each marker.
func (l lookup) writeMarkers(ctx context.Context) bool {
	for _, key := range markerKeys {
		if _, err := l.client.ask(ctx, l.create, l.question(l.createOp, l.own(key))); err != nil {
			return false
		}
	}
	return true
}

// readsMarkers reports whether the node returns all markers.
func (l lookup) readsMarkers(ctx context.Context) bool {
	for _, key := range markerKeys {
		if _, found := l.get(ctx, l.own(key)); !found {
			return false
		}
	}
	return true
}

// observe learns and returns the node's reply for a missing key. It returns nil if the node is not healthy, or if the
// step's answer recognizes that reply.
func (l lookup) observe(ctx context.Context) *replyPattern {
	if !l.readsMarkers(ctx) && !l.writeMarkers(ctx) {
		return nil
	}
	var replies [len(unwrittenKeys)]*reply
	for i, key := range unwrittenKeys {
		if !l.readsMarkers(ctx) {
			return nil
		}
		replies[i], _ = l.get(ctx, l.own(key))
		if replies[i].answered || replies[i].Status == http.StatusNotFound || !mayMeanMissing(replies[i].Status) {
			return nil
		}
	}
	pattern := commonPattern(replies[0], replies[1])
	if pattern == nil || !l.readsMarkers(ctx) {
		return nil
	}
	l.client.session.missing.learn(l.at.Node, pattern)
	return pattern
}

// confirm reports whether the node keeps giving the reply for the read's key, while it returns the markers.
func (l lookup) confirm(ctx context.Context, missing *replyPattern) bool {
	doubted := &l.client.session.missing.doubted
	for i := 0; i < usualRepeats || i < carefulRepeats && doubted.Load(); i++ {
		marker, found := l.get(ctx, l.own(markerKeys[i%len(markerKeys)]))
		if missing.matches(marker) {
			doubted.Store(true)
			l.writeMarkers(ctx) // The node may have lost them with its other data, which the next read can then show.
		}
		if !found {
			return false
		}
		if again, _ := l.get(ctx, l.at.Key); !missing.matches(again) {
			return false
		}
	}
	return true
}
