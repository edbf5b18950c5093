package tracer

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

func (m *program) Terminate(grace time.Duration) (unforwarded func() string) {
	stop, err := stopsignal.Send(stopping{m}, grace)
	if err != nil { // It has just exited.
		return func() string { return "" }
	}
	m.stop = stop
	m.alarm.RingBy(0)
	return stop.Unforwarded
}

// followStop notices if the stop signal is not passed on.
func (m *program) followStop() {
	if m.stop != nil && !m.stop.Check() {
		m.wakeBy(m.clock.now + int64(m.stop.Pause()))
	}
}

// stopping implements stopsignal.Node.
type stopping struct{ *program }

func (m stopping) Processes() []stopsignal.Process {
	return xslices.FilterMap(m.processes, func(p *process) (stopsignal.Process, bool) {
		if p.exited {
			return stopsignal.Process{}, false
		}
		described := stopsignal.Process{ID: p.pid, Name: p.name, Handles: p.handles(m.config.StopSignal)}
		if p.parent != nil {
			described.Parent = p.parent.pid
		}
		return described, m.config.Contained || p.pgid == m.first.pgid
	})
}

func (m stopping) Runs(id int) bool {
	return slices.ContainsFunc(m.processes, func(p *process) bool { return p.pid == id && !p.exited })
}

func (m stopping) Signal(id int) error {
	if p := xslices.Find(m.processes, func(p *process) bool { return p.pid == id }); p != nil {
		p.signal(sigInfo{signal: int32(m.config.StopSignal)}, nil)
	}
	return nil
}

// handles reports whether the process catches a signal, or blocks it in order to read it.
func (p *process) handles(signal unix.Signal) bool {
	handler := p.actions[signal].handler
	blocks := slices.ContainsFunc(p.threads(), func(t *thread) bool { return t.id == p.pid && t.mask.has(int32(signal)) })
	return blocks || handler != sigDefault && handler != sigIgnore
}
