package stopsignal

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Process is one of a node's.
type Process struct {
	ID, Parent int
	Name       string
	Command    string // with its arguments, in any form
	Handles    bool   // it catches the stop signal, or blocks it in order to read it
}

// passesOn reports whether the process may pass the signal on. Go's runtime catches all signals, but "go run" just exits.
func (p Process) passesOn() bool { return p.Handles && p.Name != "go" }

// isInit recognizes tini and dumb-init, which do pass the signal on. They wait in sigtimedwait, so they seem to have no handler.
func (p Process) isInit() bool {
	return p.Name == "docker-init" || p.Name == "dumb-init" || strings.HasPrefix(p.Name, "tini")
}

// A tree is a set of processes.
type tree []Process

func (t tree) has(id int) bool {
	return slices.ContainsFunc(t, func(p Process) bool { return p.ID == id })
}

func (t tree) without(others tree) tree {
	return xslices.Filter(t, func(p Process) bool { return !others.has(p.ID) })
}

func (t tree) roots() tree {
	return xslices.Filter(t, func(p Process) bool { return !t.has(p.Parent) })
}

func (t tree) childrenOf(parent Process) tree {
	return xslices.Filter(t, func(p Process) bool { return p.Parent == parent.ID })
}

func (t tree) handlers() tree {
	return xslices.Filter(t, func(p Process) bool { return p.Handles })
}

// server returns the process that most likely has something to do at a stop. The tree must not be empty.
func (t tree) server() Process { return append(t.handlers(), t...)[0] }

// isWrapper reports whether a process has children that cannot expect the signal from its handler.
func (t tree) isWrapper(p Process) bool {
	return (p.isInit() || !p.passesOn()) && len(t.childrenOf(p)) > 0
}

// descend replaces each wrapper among some processes by its children, until none is left.
func (t tree) descend(from tree) (recipients, wrappers tree) {
	for _, p := range from {
		if !t.isWrapper(p) {
			recipients = append(recipients, p)
			continue
		}
		inner, innerWrappers := t.descend(t.childrenOf(p))
		recipients = append(recipients, inner...)
		wrappers = slices.Concat(wrappers, tree{p}, innerWrappers)
	}
	return recipients, wrappers
}
