package runtime

import "internal/runtime/protocol"

// Computation takes no virtual time, so without delays no timer, request or fault could come between two steps of a
// goroutine. The program therefore sleeps now and then just before or after a site, as on a busy machine, whether or not
// it holds locks.
//
// Most visits are those of a few sites, such as a logger's lock. A visit is therefore weighted by the time since the
// previous one of its site, which gives each site about the same number of delays. A spin takes no time and so gets almost none.

const (
	simMaxDelayWeight = 5e9
	simMaxDelayChance = 0.25

	// Delays last from 2^17 to 2^24 ns, or 0.13 to 17 ms.
	simShortestDelayBits = 17
	simDelayOctaves      = 7
)

var simDelays struct {
	visited [protocol.MaxSites][2]int64 // the program's uptime at the last visit, before and after the operation
	weights float64                     // of all visits
}

// simDelay sleeps with a probability that makes Header.DelayGap the mean time between the program's delays.
func simDelay(site int32, after bool) {
	h := simHeader()
	gap := h.DelayGap
	if gap == 0 || simSite(site).Undelayed {
		return
	}
	uptime, visited := simState.now-simState.startedAt, &simDelays.visited[site-1][bool2int(after)]
	weight := float64(min(uptime-*visited, simMaxDelayWeight))
	*visited = uptime
	if weight == 0 {
		return
	}
	simDelays.weights += weight
	chance := min(weight/simDelays.weights*float64(uptime)/float64(gap), simMaxDelayChance)
	if float64(simOrderRandom()>>32) < chance*(1<<32) {
		random := simOrderRandom()
		least := int64(1) << (simShortestDelayBits + random%simDelayOctaves)
		length := least + int64(random>>32)%least
		if h.Traces && h.UsedDelays < protocol.MaxDelays {
			h.Delays[h.UsedDelays] = protocol.Delay{Length: length, Site: site, After: after}
			h.UsedDelays++
		}
		timeSleep(length)
	}
}
