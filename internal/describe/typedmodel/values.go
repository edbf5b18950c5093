package typedmodel

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"unsafe"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A fidelity says how well a value from a history stands for the original. Later ones are worse.
type fidelity int

const (
	exact fidelity = iota
	// copied has other pointers than the original, which matters only to a model that compares addresses.
	copied
	// detached has a copy of a pointer that several values shared, such as a sentinel.
	detached
)

// fidelity returns that of a decoded copy. Shared is whether one of the pointers was recorded more than once.
func (e encoding) fidelity(shared bool) (worst fidelity) {
	if e.opaque {
		return detached
	}
	for _, p := range e.pointers {
		switch {
		case shared && !p.byValue:
			return detached
		case shared || !p.byValue:
			worst = copied
		}
	}
	return worst
}

// A draw has the arguments of one call of Spec.Input.
type draw struct {
	Seed   uint32 `json:"seed"`
	Key    string `json:"key"`
	Unique int    `json:"unique"`
	// Client numbers the session that made the input, from 1. It is 0 if the input depends on no reply.
	Client int `json:"client,omitempty"`
}

// inSession reports whether the input depends on a client's session. The draw may be nil.
func (d *draw) inSession() bool { return d != nil && d.Client > 0 }

func (d draw) random() *rand.Rand { return rand.New(rand.NewPCG(uint64(d.Seed), uint64(d.Unique))) }

// A reference is what a history has for a value whose encoding is not complete, or that a replay must draw again.
type reference struct {
	Version int           `json:"#"` // no field or type has that name, and it is sorted first
	ID      int           `json:"id"`
	Shared  bool          `json:"shared,omitempty"`
	Draw    *draw         `json:"draw,omitempty"` // of an input
	Content history.Value `json:"value"`
}

const referenceVersion = 1

// referenceOf parses a recorded value. A complete one has only a Content.
func referenceOf(recorded history.Value) (ref reference, err error) {
	if !strings.HasPrefix(recorded.String(), `{"#":`) {
		return reference{Content: recorded}, nil
	}
	err = recorded.Decode(&ref)
	if ref.Version != referenceVersion {
		return ref, fmt.Errorf("it has format %d; upgrade Rashomon", ref.Version)
	}
	return ref, err
}

// originals keeps the values that JSON cannot reproduce, so that the model gets the user's own.
type originals struct {
	mu        sync.Mutex
	values    map[string]original // by the JSON of their references
	addresses map[unsafe.Pointer]bool
}

type original struct {
	value   any
	content history.Value // when it was recorded
}

func (o *originals) reset() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.values = map[string]original{}
	o.addresses = map[unsafe.Pointer]bool{}
}

// record returns what the history gets for a value. The draw is nil for an output.
func (o *originals) record(value any, encoded encoding, from *draw) history.Value {
	if encoded.complete() && !from.inSession() {
		return encoded.content
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	ref := reference{Version: referenceVersion, ID: len(o.values), Draw: from, Content: encoded.content}
	for _, p := range encoded.pointers {
		ref.Shared = ref.Shared || o.addresses[p.address]
		o.addresses[p.address] = true
	}
	recorded := jsonOf(ref)
	o.values[recorded.String()] = original{value, encoded.content}
	return recorded
}

// adopt makes a restored input the original of a replay.
func (o *originals) adopt(recorded history.Value, value any, encoded encoding) {
	if encoded.complete() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.values[recorded.String()] = original{value, encoded.content}
	for _, p := range encoded.pointers {
		o.addresses[p.address] = true
	}
}

func (o *originals) find(recorded history.Value) (original, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	kept, found := o.values[recorded.String()]
	return kept, found
}

// restore rebuilds a value from the history. It draws an input again if that gives the same JSON, because the result
// then has the test's own sentinels and functions.
func (w *Workload) restore(c codec, recorded history.Value, redraw func(draw) any) (value any, e encoding, f fidelity, err error) {
	ref, err := referenceOf(recorded)
	if err != nil {
		return nil, e, f, err
	}
	if ref.Draw != nil {
		value = redraw(*ref.Draw)
		e = c.encode(value)
		if e.content.Equal(ref.Content) {
			return value, e, min(e.fidelity(ref.Shared), copied), nil
		}
	}
	value, err = c.decode(ref.Content)
	if err != nil {
		return nil, e, f, err
	}
	e = c.encode(value)
	f = e.fidelity(ref.Shared)
	if f == detached {
		return nil, e, f, fmt.Errorf("it shares a pointer with another value, and a copy of a %T would not", value)
	}
	if ref.Version == 0 && !e.complete() { // Version 0.4.0 did not record what was shared.
		f = copied
	}
	return value, e, f, nil
}

// A loader finds the values of one history.
type loader struct {
	workload *Workload
	// latest selects the present contents of a value that changed after it was recorded.
	latest bool

	modified bool // some value has changed
	worst    fidelity
	sessions map[int]Session // by draw.Client
}

func (l *loader) load(c codec, recorded history.Value) (any, error) {
	kept, found := l.workload.originals.find(recorded)
	if !found {
		value, _, f, err := l.workload.restore(c, recorded, l.redraw)
		l.worst = max(l.worst, f)
		return value, err
	}
	if l.latest || c.encode(kept.value).content.Equal(kept.content) {
		return kept.value, nil
	}
	l.modified = true
	if earlier, err := c.decode(kept.content); err == nil {
		return earlier, nil
	}
	return kept.value, nil
}
