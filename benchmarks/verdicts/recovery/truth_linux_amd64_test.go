package recovery

import (
	"cmp"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
)

type verdict string

const (
	pass         verdict = "pass"
	inconclusive verdict = "inconclusive"
	noRecovery   verdict = "no recovery"
	brokenBound  verdict = "broken bound"
)

// forever is the length of a defect that outlasted its trial.
const forever = time.Duration(math.MaxInt64)

// A truth is what one node has recorded.
type truth struct {
	starts       int
	manner       wire.Manner // "" unless a defect began
	lasted       time.Duration
	servedBefore map[string]bool // by kind
	askedAfter   int             // requests since the defect began
	unserved     int             // requests while it lasted
}

func readTruth(t *testing.T, dir, node string) truth {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "logs", node, "stderr.log"))
	must(t, err)
	found := truth{servedBefore: map[string]bool{}}
	var began time.Time
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "{") { // a note of the harness
			continue
		}
		var entry wire.Entry
		must(t, json.Unmarshal([]byte(line), &entry))
		if entry.Event == wire.Started {
			found.starts++
		} else if entry.Event == wire.Unserved && found.lasted == forever {
			found.unserved++
		}
		switch entry.Event {
		case wire.Began:
			began, found.manner, found.lasted = entry.Time, entry.Manner, forever
		case wire.Started, wire.Ended:
			if found.lasted == forever {
				found.lasted = entry.Time.Sub(began)
			}
		case wire.Served, wire.Unserved:
			if found.manner != "" {
				found.askedAfter++
			} else if entry.Event == wire.Served {
				found.servedBefore[entry.Kind] = true
			}
		}
	}
	return found
}

// truth returns the record of the node whose defect ended first. It ends the test unless the trial went as the
// cell intends.
func (c cell) truth(t *testing.T, world, dir string) (shortest truth) {
	t.Helper()
	asked := 0
	for _, node := range c.nodes() {
		found := readTruth(t, dir, node)
		switch {
		case c.defect == none && found.starts < 2 && !slices.Contains(c.stores, node):
			t.Fatalf("%s never restarted", node)
		case !slices.Contains(c.defective(), node):
			continue
		case found.manner != c.defect.Manner:
			t.Fatalf("the defect of %s never triggered", node)
		case len(found.servedBefore) < len(wire.Requests) && !c.staysAtOneNode(world):
			t.Fatalf("before its defect, %s served only %v", node, found.servedBefore)
		case found.manner == wire.Waits && found.lasted < longPartition+2*c.bound:
			t.Fatalf("%s waited only %v for TCP, which needs no allowance", node, found.lasted)
		}
		asked += found.askedAfter
		if shortest.manner == "" || found.lasted < shortest.lasted {
			shortest = found
		}
	}
	if c.defect.lastRun > 0 && asked > 0 {
		t.Fatal("the load did not stop connecting before the faults")
	}
	return shortest
}

// staysAtOneNode reports whether the load visits the other nodes only after the check, by "Which nodes a load uses" in drivers.md.
func (c cell) staysAtOneNode(world string) bool {
	countsPackets := world != "docker" // Its cells have no faults on links.
	seesStore := len(c.stores) > 0 && countsPackets
	return (c.load == command || c.load == function) && len(c.servers) > 1 && !seesStore
}

// mayMiss reports whether a defect was cured before the load had to observe it. By drivers.md, a load that is not spread
// leaves a node after one failure.
func (c cell) mayMiss(found truth) bool {
	serial := (c.load == command || c.load == function) && !c.spread
	return serial && c.defect.oneNode && found.lasted != forever && found.unserved <= 1
}

// permitted returns the verdicts that the manual permits for a record.
func (c cell) permitted(t *testing.T, found truth) []verdict {
	t.Helper()
	exceeds := func(limit time.Duration) bool {
		if found.lasted > limit/2 && found.lasted < 2*limit {
			t.Fatalf("the defect lasted %v, which is too near to %v for one verdict", found.lasted, limit)
		}
		return found.lasted > limit
	}
	switch {
	case c.defect.lastRun > 0: // drivers.md, "Outcomes"
		return []verdict{inconclusive}
	case found.manner == "", found.manner == wire.Slow:
		return []verdict{pass}
	case found.manner == wire.Waits: // guarantees.md, "Unavailable for at most"
		return []verdict{pass}
	case found.manner == wire.Loads && c.health: // timing.md, "When a node is up"
		return []verdict{pass}
	case c.mayMiss(found):
		return []verdict{noRecovery, pass}
	case exceeds(cmp.Or(c.timeout, defaultTimeout)): // timing.md, "Recovery"
		return []verdict{noRecovery}
	case c.bound > 0 && exceeds(c.bound):
		return []verdict{brokenBound}
	}
	return []verdict{pass}
}
