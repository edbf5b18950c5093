package stopsignal

import (
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Process is one of a node's.
type Process struct {
	ID, Parent int
	Name       string
	Handles    bool // it catches the stop signal, or blocks it in order to read it
}

// isGoRun recognizes the go command. Its runtime catches all signals, but it just exits.
func (p Process) isGoRun() bool { return p.Name == "go" }

// isInit recognizes tini and dumb-init. They wait in sigtimedwait, so they seem to have no handler.
func (p Process) isInit() bool {
	return p.Name == "docker-init" || p.Name == "dumb-init" || strings.HasPrefix(p.Name, "tini")
}

// passesOn reports whether the process may pass the signal on.
func (p Process) passesOn() bool { return p.isInit() || p.Handles && !p.isGoRun() }

// A tree is a set of processes.
type tree []Process

func (t tree) childrenOf(parent Process) tree {
	return xslices.Filter(t, func(p Process) bool { return p.Parent == parent.ID })
}

// isWrapper reports whether a process has children, and nothing of its own to do at the signal.
func (t tree) isWrapper(p Process) bool {
	return (p.isInit() || !p.passesOn()) && len(t.childrenOf(p)) > 0
}
