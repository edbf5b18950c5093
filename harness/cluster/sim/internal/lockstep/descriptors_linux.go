package lockstep

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/analysis/census"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// An opening is the call that has given a program a file or a connection.
type opening struct {
	serial int   // descriptors are reused, and these are not
	site   int32 // as in protocol.Request
}

// trackDescriptors notes what a call that has been executed opened or closed, if the inspection takes a census.
func (p *Process) trackDescriptors(c *call) {
	if p.descriptors == nil {
		return
	}
	switch r := &c.request; {
	case r.Trap == unix.SYS_CLOSE:
		delete(p.descriptors, r.Args[0])
	case r.Site <= 0: // The standard library has made the call for itself.
	case r.Trap == unix.SYS_CONNECT:
		p.opened++
		p.descriptors[r.Args[0]] = opening{p.opened, r.Site}
	case (r.Trap == unix.SYS_OPENAT || r.Trap == unix.SYS_ACCEPT4) && c.reply.Errno == 0:
		p.opened++
		p.descriptors[c.reply.Result] = opening{p.opened, r.Site}
	}
}

// Census returns the program's stack traces, followed by a line for each file and connection that its own code has
// opened and not closed. It returns nil if the program is not running.
//
// It leaves out accepted connections that their dialers keep open, as pools do. If those are a leak, it is the dialer's.
func (p *Process) Census() []byte {
	text := p.Stacks()
	if text == nil {
		return nil
	}
	for _, fd := range slices.Sorted(maps.Keys(p.descriptors)) {
		if p.kernel.Sockets().KeptByDialer(int(fd)) {
			continue
		}
		s := p.site(int(p.descriptors[fd].site - 1))
		origin := inspect.DescribeCall(string(s.Function.Bytes[:s.Function.Length]), string(s.File.Bytes[:s.File.Length]), int(s.Line))
		text = census.Descriptor{Serial: p.descriptors[fd].serial, Origin: origin}.Append(text)
	}
	return text
}
