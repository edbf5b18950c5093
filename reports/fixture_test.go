package reports

import (
	"time"

	"github.com/rashomon-io/rashomon/reports/internal/fixture"
)

const (
	ms      = time.Millisecond
	s       = time.Second
	hostile = fixture.Hostile
)

func staleRaft() Entry { return fixture.StaleRaft() }

func others() (all []Entry) {
	for _, e := range fixture.Others() {
		all = append(all, e)
	}
	return all
}
