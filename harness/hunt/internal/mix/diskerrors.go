package mix

import (
	"math/rand/v2"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// diskErrorShare is the percentage of the seeds whose main fault is a failing or full disk. A node may exit
// then, which would hide a crash that another fault has caused, so the other seeds have no such faults.
const diskErrorShare = 16

// hasDiskErrors decides whether the seed is one of them. Few are if such faults have not reached the system.
func (s *schedule) hasDiskErrors(random *rand.Rand, learned knowledge) bool {
	share := diskErrorShare
	if learned.unreachable["eio"] || learned.unreachable["enospc"] || learned.unreachable["powerloss"] {
		share /= 8
	}
	return len(s.diskErrors) > 0 && percent(random, share)
}

// drawDiskErrors returns the expression of such a seed. Some add an outage, so that the nodes' logs differ
// when their disks fail. Without ownTiming, the faults take turns at the trial's interval.
func (s *schedule) drawDiskErrors(names []cluster.Node, ownTiming bool) string {
	failure, _ := s.choose(s.diskErrors)
	// Replication hides what one node has lost. A disk that reports errors loses nothing that was synced, so a
	// correct system also survives that on all nodes.
	if len(names) > 0 && percent(s.random, 75) {
		failure.text = strings.Replace(failure.text, ":one", ":"+strings.Join(names, ","), 1)
	}
	outage, hasOutage := s.choose(s.outages)
	hasOutage = hasOutage && percent(s.random, 35)
	s.prefer = preference{workload: "set", leastRate: 150} // in a set, no later write hides a lost one
	if s.usesInterval = !ownTiming; ownTiming {
		s.repeat(failure.text, span{100 * ms, 600 * ms}, span{900 * ms, 1600 * ms})
	} else {
		s.add(failure.text)
	}
	if hasOutage && ownTiming {
		s.repeat(outage.text, span{100 * ms, 600 * ms}, span{1200 * ms, 2400 * ms})
	} else if hasOutage {
		s.add(outage.text)
	}
	return strings.Join(s.words, ",")
}
