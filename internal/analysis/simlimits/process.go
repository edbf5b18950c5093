package simlimits

import (
	"slices"
	"strings"
	"time"
)

// A refusal can explain a crash only for so long, and for so many further calls.
const (
	maxAge   = 2 * time.Second
	maxCalls = 256
	// atOnce is the time within which a program gives up without a message. It allows for random delays of its thread.
	atOnce = 50 * time.Millisecond
)

// A Process follows the refusals of one start of a node, to decide whether they explain its exit.
type Process struct {
	Log  *Log // may be nil
	Node string

	last     string
	suspects []suspect
}

// A suspect is a refusal that the program has not yet shown that it survives.
type suspect struct {
	kind   Kind
	what   string
	first  time.Time // on any node
	latest time.Time
	clues  []string
	quoted bool // the program has printed a clue
	calls  int  // since the refusal
}

// Refuse records a request that has failed. Clues are texts of which an error message about it would contain one.
func (p *Process) Refuse(kind Kind, what string, clues ...string) {
	p.last = what
	first := p.Log.add(Deviation{Kind: kind, What: what, Node: p.Node})
	p.suspects = slices.DeleteFunc(p.suspects, func(s suspect) bool { return s.what == what })
	if time.Since(first) <= maxAge {
		p.suspects = append(p.suspects, suspect{kind: kind, what: what, first: first, latest: time.Now(), clues: clues})
	}
}

// Imitate records a request that has succeeded without its effect.
func (p *Process) Imitate(what string) {
	p.Log.add(Deviation{Kind: Imitated, What: what, Node: p.Node})
}

// Last returns the last request that was refused, or "".
func (p *Process) Last() string { return p.last }

// Watches reports whether Wrote and Continued have any effect.
func (p *Process) Watches() bool { return len(p.suspects) > 0 }

// Wrote records a text that the program has written to its output or to a file.
func (p *Process) Wrote(text string) {
	text = strings.ToLower(text)
	for i, s := range p.suspects {
		if slices.ContainsFunc(s.clues, func(clue string) bool { return clue != "" && strings.Contains(text, strings.ToLower(clue)) }) {
			p.suspects[i].quoted = true
		}
	}
}

// Continued records a call that a program would not need in order to give up.
func (p *Process) Continued() {
	for i := range p.suspects {
		p.suspects[i].calls++
	}
	p.suspects = slices.DeleteFunc(p.suspects, func(s suspect) bool { return s.calls > maxCalls })
}

// Fatal returns the refusal that explains why the program has just exited, or "". The program must have printed its error or
// done nothing else. A refusal from before the cluster was ready explains nothing, because the nodes have survived it.
func (p *Process) Fatal(ready time.Time) string {
	for _, s := range slices.Backward(p.suspects) {
		gaveUp := s.kind == Refused && s.calls == 0 && time.Since(s.latest) <= atOnce
		if !s.first.Before(ready) && time.Since(s.first) <= maxAge && (s.quoted || gaveUp) {
			return s.what
		}
	}
	return ""
}
