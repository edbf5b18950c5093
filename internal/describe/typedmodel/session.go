package typedmodel

import (
	"fmt"
	"math/rand/v2"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Session is a rashomontest.Session without its type parameters.
type Session struct {
	Input   func(random *rand.Rand, key string, unique int) any
	Observe func(key string, input, output any)
}

// A client has the session of one worker.
type client struct {
	workload *Workload
	number   int // see draw.Client
	session  Session

	// These describe its latest operation.
	issued   history.Value // the input as it is recorded
	input    any
	inputKey string
}

func (w *Workload) newClient(worker int) *client {
	return &client{workload: w, number: worker + 1, session: w.NewSession()}
}

// next passes the previous operation to the session if it is acknowledged, and returns the next one.
func (c *client) next(previous *history.Operation, d draw) history.Operation {
	w := c.workload
	if previous != nil && previous.Outcome == history.OK && previous.Input.Equal(c.issued) {
		output, err := (&loader{workload: w}).load(w.outputs, previous.Output)
		if err != nil {
			panic(fmt.Errorf("cannot pass the output %s to the session: %w", previous.Output, err))
		}
		c.session.Observe(c.inputKey, c.input, output)
	}
	d.Client = c.number
	c.input, c.inputKey = c.session.Input(d.random(), d.Key, d.Unique), d.Key
	o := w.operation(d, c.input)
	c.issued = o.Input
	return o
}

// Redraw is called by harness.Again with the generators of a run's recorded operations. It has new sessions make the
// inputs from the recorded draws, because a token or revision of that run means nothing in this one.
func (w *Workload) Redraw(recorded []harness.Generator) []harness.Generator {
	if w.NewSession == nil {
		return recorded
	}
	w.originals.reset()
	var generators []harness.Generator
	for i, generator := range recorded {
		c := w.newClient(i)
		generators = append(generators, harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
			o, more := generator.Next(turn)
			if d, found := sessionDraw(o.Input); more && found {
				o = c.next(turn.Previous, d)
			}
			return o, more
		}))
	}
	return generators
}

// sessionDraw returns the draw of a recorded input, if a client's session made that.
func sessionDraw(recorded history.Value) (draw, bool) {
	ref, err := referenceOf(recorded)
	if err != nil || !ref.Draw.inSession() { // restore reports the error
		return draw{}, false
	}
	return *ref.Draw, true
}

// session returns the state of a client after the operations that have been loaded.
func (l *loader) session(client int) Session {
	session, found := l.sessions[client]
	if !found {
		if l.sessions == nil {
			l.sessions = map[int]Session{}
		}
		session = l.workload.NewSession()
		l.sessions[client] = session
	}
	return session
}

// redraw makes the input of a draw again.
func (l *loader) redraw(d draw) any {
	if d.inSession() && l.workload.NewSession != nil {
		return l.session(d.Client).Input(d.random(), d.Key, d.Unique)
	}
	return l.workload.input(d)
}

// observe passes an acknowledged operation to its session, if the loader had to restore inputs from that.
func (l *loader) observe(recorded history.Value, input, output any) {
	if l.sessions == nil {
		return
	}
	if d, found := sessionDraw(recorded); found {
		l.session(d.Client).Observe(d.Key, input, output)
	}
}
