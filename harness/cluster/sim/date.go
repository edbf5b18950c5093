package sim

import (
	"time"

	"github.com/rashomon-io/rashomon/internal/node/calendar"
)

// setDate sets the wall clocks of all programs, before any has started.
func (s *simulation) setDate(dates *calendar.Calendar) {
	s.calendar = dates
	s.postponed = dates.Date().Sub(calendar.Default)
	for _, name := range s.hosts {
		if n := s.nodes[name]; !n.kind.IsFunction() {
			n.clock.ahead = programsAhead + int64(s.postponed)
		}
	}
}

// date returns the time at which the wall clocks of programs have started.
func (s *simulation) date() time.Time { return calendar.Default.Add(s.postponed) }

// clientWall returns what the wall clock of the clients' programs shows at a virtual time.
func (s *simulation) clientWall(at moment) moment { return at + programsAhead + int64(s.postponed) }
