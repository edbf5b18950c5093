package lockstep

import (
	"testing"
	"unsafe"

	"github.com/rashomon-io/rashomon/internal/node/protocol"
)

// A traced program has more sites than an untraced one, and both must draw the same numbers.
func TestUnvisitedSitesCreateNoMap(t *testing.T) {
	memory := make([]byte, protocol.Sites+unsafe.Sizeof([protocol.MaxSites]protocol.Site{}))
	p := &Process{config: Config{Sites: new(Sites)}, child: &child{memory: memory, header: &protocol.Header{UsedSites: 1}}}
	p.collectVisits()
	if p.config.Sites.Visits != nil {
		t.Error("a site without visits has created the map")
	}
	p.site(0).RunningVisits = 1
	p.collectVisits()
	if len(p.config.Sites.Visits) != 1 {
		t.Errorf("got the visits %v, want one", p.config.Sites.Visits)
	}
}
