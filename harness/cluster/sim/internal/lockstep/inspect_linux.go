package lockstep

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// command has a program that waits execute a command. It returns false if the program has not started or has ended.
func (p *Process) command(command protocol.Command) bool {
	if p.child.pid == 0 {
		return false
	}
	p.child.header.Command = command
	p.child.wake()
	return p.child.await()
}

// Stacks returns the stack traces of the program's goroutines, or nil if it is not running.
func (p *Process) Stacks() []byte {
	h := p.child.header
	if h == nil {
		return nil
	}
	h.Now = now() - p.origin
	if !p.command(protocol.DumpStacks) { // the next turn sets the clock again
		return nil
	}
	return slices.Clone(p.child.memory[protocol.Stacks:][:h.StackBytes])
}

// awaitDebugger returns when a descendant of the given process has attached to the program.
func (p *Process) awaitDebugger(debugger int) {
	p.child.header.Debugger = int64(debugger)
	if p.command(protocol.AllowDebugger) {
		p.config.Inspection.AwaitDebugger(p.child.pid, p.config.Path, sleepBriefly)
	}
}

// AwaitDebugger returns when a descendant of the given process has attached to the harness itself.
func AwaitDebugger(session *inspect.Session, debugger int) {
	_ = unix.Prctl(unix.PR_SET_PTRACER, uintptr(debugger), 0, 0, 0)
	session.AwaitDebugger(unix.Getpid(), "", sleepBriefly)
}

// sleepBriefly lets real time pass.
func sleepBriefly() { _ = unix.Nanosleep(&unix.Timespec{Nsec: 10e6}, nil) }

// takeCode records the blocks that have run since the last call, if the inspection asks for that.
func (p *Process) takeCode() {
	session := p.config.Inspection
	if _, wanted := session.Slot(); !wanted {
		return
	}
	if metadata, counters := p.coverage(); counters != nil {
		session.Code().Take(p.config.Kernel.Node, p.slot, p.config.Path, metadata, counters)
	}
}

// announceCaller passes the site of a request to the inspection.
func (p *Process) announceCaller(request *protocol.Request) {
	session, node := p.config.Inspection, p.config.Kernel.Node
	switch {
	case !session.Traces():
	case request.Site <= 0 || p.child.header == nil:
		session.SetCaller(node, "", "", 0)
	default:
		s := p.site(int(request.Site - 1))
		session.SetCaller(node, string(s.Function.Bytes[:s.Function.Length]), string(s.File.Bytes[:s.File.Length]), int(s.Line))
	}
}

// selectDelays limits the program's delays to the sites that the inspection keeps.
func (p *Process) selectDelays() {
	h, selected := p.child.header, p.config.Inspection.DelayedSites()
	h.SelectsDelays = selected != nil
	for _, site := range selected {
		if file, number, found := strings.CutLast(site, ":"); found {
			line, _ := strconv.ParseInt(number, 10, 32) // recordDelays has written it
			hash := protocol.SiteHash([]byte(file), int32(line))
			h.DelayedSites[hash/8] |= 1 << (hash % 8)
		}
	}
}

// recordDelays passes the delays of the last turn to the inspection.
func (p *Process) recordDelays() {
	h := p.child.header
	for _, delay := range h.Delays[:h.UsedDelays] {
		s, when := p.site(int(delay.Site-1)), "before"
		if delay.After {
			when = "after"
		}
		file := string(s.File.Bytes[:s.File.Length])
		p.config.Inspection.RecordDelay(inspect.Delay{
			Node: p.config.Kernel.Node, Length: time.Duration(delay.Length), Site: file + ":" + strconv.Itoa(int(s.Line)),
			Caller: inspect.DescribeCall(string(s.Function.Bytes[:s.Function.Length]), file, int(s.Line)), Where: when + " the " + string(siteKinds[s.Kind]),
		})
	}
	h.UsedDelays = 0
}
