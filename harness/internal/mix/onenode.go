package mix

import "slices"

// oneNodeShare is the percentage of the simulated seeds that have a single node, if the size is free. No replica
// then hides what a node loses, and many systems take a shortcut when they need no quorum.
const oneNodeShare = 6

// drawsOneNode decides whether the seed is one of them.
func (m *Mix) drawsOneNode(seed uint64) bool {
	free := m.virtual && len(m.nodes) > 0 && (m.fixed.Nemesis == "" || m.request.mixed)
	return free && percent(oneNodeStream.of(seed), oneNodeShare) && len(m.faults.forOneNode().outages) > 0
}

// forOneNode returns the faults that need no second node.
func (v vocabulary) forOneNode() vocabulary {
	keep := func(words []option[word]) []option[word] {
		return slices.DeleteFunc(slices.Clone(words), func(w option[word]) bool {
			return !slices.Contains([]string{"one", "all", "writer"}, w.value.shape) ||
				!slices.Contains([]string{"kill", "powerloss", "slowdisk", "eio", "enospc", "stop", "snapshot", "compact", "defrag", "admin"}, w.value.family)
		})
	}
	single := vocabulary{outages: keep(v.outages), degraders: keep(v.degraders), disks: keep(v.disks), maintenance: keep(v.maintenance), triggered: keep(v.triggered)}
	for _, words := range [][]option[word]{single.outages, single.degraders, single.disks, single.maintenance, single.triggered} {
		for i := range words {
			words[i].value.nodes = 1
		}
	}
	return single
}
