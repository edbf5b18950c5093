package lockstep

import (
	"fmt"
	"slices"
	"unsafe"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/protocol"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// Sites has the breakpoints of several processes, and counts their visits. The zero value has none.
type Sites struct {
	Counting bool
	Visits   sites.Counts // of the processes that have been killed

	breakpoints [sites.MaxBreakpoints]*sites.Breakpoint
}

// Break implements the method of [sites.Breaker].
func (s *Sites) Break(b sites.Breakpoint) (cancel func(), err error) {
	i := slices.Index(s.breakpoints[:], nil)
	if i < 0 {
		return nil, fmt.Errorf("at most %d site triggers can wait at the same time", len(s.breakpoints))
	}
	s.breakpoints[i] = &b
	return func() {
		if s.breakpoints[i] == &b {
			s.breakpoints[i] = nil
		}
	}, nil
}

var siteKinds = [...]sites.Kind{
	protocol.ReadSite: sites.Read, protocol.WriteSite: sites.Write, protocol.SyncSite: sites.Sync,
	protocol.NetworkSite: sites.Network, protocol.LockSite: sites.Lock, protocol.ChannelSite: sites.Channel,
}

// kindOf returns the kind of the sites of some calls, or 0.
func kindOf(calls faulttext.Calls) protocol.SiteKind {
	switch calls {
	case faulttext.Syncs:
		return protocol.SyncSite
	case faulttext.Changes:
		return protocol.WriteSite
	}
	return 0
}

// site returns the program's site with an index.
func (p *Process) site(index int) *protocol.Site {
	return &(*[protocol.MaxSites]protocol.Site)(unsafe.Pointer(&p.child.memory[protocol.Sites]))[index]
}

// visits returns the visits of the site with an index.
func (p *Process) visits(index int) sites.Visits {
	s := p.site(index)
	site := sites.Site{File: string(s.File.Bytes[:s.File.Length]), Line: int(s.Line), Kind: siteKinds[s.Kind]}
	return sites.Visits{Site: site, Starting: s.StartingVisits, Running: s.RunningVisits}
}

// collectVisits adds the program's visits to those of Config.Sites.
func (p *Process) collectVisits() {
	all := p.config.Sites
	for i := range int(p.child.header.UsedSites) {
		visits := p.visits(i)
		// Creating the map draws a number, and a trace adds sites that have no visits.
		if all.Visits == nil && visits.Starting+visits.Running > 0 {
			all.Visits = sites.Counts{}
		}
		all.Visits.Add(visits)
	}
}

// updateBreakpoints passes the changes of Config.Sites to the program.
func (p *Process) updateBreakpoints() {
	h, all := p.child.header, p.config.Sites
	h.CountsVisits = all.Counting
	if p.breakpoints == all.breakpoints {
		return
	}
	h.UsedBreakpoints = 0
	for i, b := range all.breakpoints {
		shared := &h.Breakpoints[i]
		if b == nil || b.Node != "" && b.Node != p.config.Kernel.Node {
			shared.Visits = 0
			continue
		}
		h.UsedBreakpoints = int32(i) + 1
		if b != p.breakpoints[i] {
			*shared = protocol.Breakpoint{Line: int32(b.Line), After: b.After, Kind: kindOf(b.Any), Visits: int32(b.Visit)}
			shared.File.Length = uint8(copy(shared.File.Bytes[:], b.File))
		}
	}
	p.breakpoints = all.breakpoints
}

// reach executes protocol.Break.
func (p *Process) reach(breakpoint, site int) uintptr {
	b, all := p.breakpoints[breakpoint], p.config.Sites
	if b == nil || b != all.breakpoints[breakpoint] {
		return protocol.Continue
	}
	all.breakpoints[breakpoint] = nil
	switch outcome := b.Reached(p.config.Kernel.Node, p.visits(site).Site); {
	case outcome.Fail:
		return protocol.Fail
	case outcome.Resume != nil:
		p.stalls = append(p.stalls, outcome.Resume)
		return protocol.FirstStall + uintptr(len(p.stalls)-1)
	}
	return protocol.Continue
}
