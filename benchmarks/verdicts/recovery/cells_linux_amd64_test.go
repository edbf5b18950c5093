package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
)

const (
	// shortTimeout is the recovery timeout of the main table. Other cells have the default.
	shortTimeout   = 10 * time.Second
	defaultTimeout = time.Minute
	tightBound     = 6 * time.Second
	looseBound     = 40 * time.Second
	// TCP doubles its pause from 0.2 s, so it retransmits after 25 s and again after 51 s.
	longPartition = 30 * time.Second
)

// A topology names the nodes of each role. The data is always at n1.
type topology struct {
	name                     string
	stores, servers, workers []string
}

var (
	single     = topology{name: "single", servers: []string{"n1"}}
	replicas   = topology{name: "replicas", servers: []string{"n1", "n2", "n3"}}
	dependency = topology{name: "dependency", stores: []string{"n1"}, servers: []string{"n2", "n3"}}
	worker     = topology{name: "worker", stores: []string{"n1"}, servers: []string{"n2", "n3"}, workers: []string{"n4"}}
)

func (t topology) nodes() []string { return slices.Concat(t.stores, t.servers, t.workers) }

// verb returns the command of the service that runs a node.
func (t topology) verb(node string) string {
	if slices.Contains(t.workers, node) {
		return "work"
	}
	return "serve"
}

type load string

const (
	client   load = "client"
	command  load = "command"
	function load = "function"
	suite    load = "suite"
	// These are scenarios, with and without a workload beside their steps.
	beside load = "beside"
	steps  load = "steps"
)

type defect struct {
	name string
	wire.Defect
	oneNode bool
	lastRun int // of a load that stops connecting
}

var (
	none    = defect{name: "none"}
	hangs   = defect{name: "hangs", Defect: wire.Defect{Manner: wire.Hangs, After: wire.EveryRestart}}
	refuses = defect{name: "refuses", Defect: wire.Defect{Manner: wire.Refuses, After: wire.EveryRestart}}
	oneNode = defect{name: "one-node", Defect: hangs.Defect, oneNode: true}
	cured   = defect{name: "cured", Defect: wire.Defect{Manner: wire.Hangs, After: wire.FirstRestart}}
	slow    = defect{name: "slow", Defect: wire.Defect{Manner: wire.Slow, After: wire.EveryRestart}}

	oneRefuses   = defect{name: "one-node-refuses", Defect: refuses.Defect, oneNode: true}
	oneCured     = defect{name: "one-node-cured", Defect: cured.Defect, oneNode: true}
	refusalCured = defect{name: "refusal-cured", Defect: wire.Defect{Manner: wire.Refuses, After: wire.FirstRestart}}

	stalls         = defect{name: "stalls", Defect: wire.Defect{Manner: wire.Hangs, After: wire.EveryRestart, For: 18 * time.Second}}
	stallsAfterCut = defect{name: "stalls-after-cut", Defect: wire.Defect{Manner: wire.Hangs, After: wire.Reconnection, For: stalls.For}}
	waitsForTCP    = defect{name: "waits-for-tcp", Defect: wire.Defect{Manner: wire.Waits}}
	loading        = defect{name: "loading", Defect: wire.Defect{Manner: wire.Loads, After: wire.EveryRestart, For: stalls.For}}
	loadingLong    = defect{name: "loading-long", Defect: wire.Defect{Manner: wire.Loads, After: wire.EveryRestart, For: 150 * time.Second}}
	cached         = defect{name: "cached", Defect: hangs.Defect, lastRun: 6}
)

type cell struct {
	topology
	load    load
	defect  defect
	timeout time.Duration // of recovery, or 0 for the default
	bound   time.Duration // on outages, or 0 for none
	health  bool          // whether the store's role has a health step
	spread  bool          // whether the load has as many parallel runs as there are servers
}

func (c cell) String() string {
	name := fmt.Sprintf("%s/%s/%s", c.name, c.load, c.defect.name)
	if c.bound > 0 {
		name += "," + c.bound.String()
	}
	if c.health {
		name += ",health"
	}
	if c.spread {
		name += ",spread"
	}
	return name
}

func plain(t topology, l load, d defect) cell {
	if d == slow { // A short timeout would end before that of the clients has grown.
		return cell{topology: t, load: l, defect: d}
	}
	return cell{topology: t, load: l, defect: d, timeout: shortTimeout}
}

func allCells() []cell {
	var cells []cell
	for _, t := range []topology{single, replicas, dependency, worker} {
		for _, l := range []load{client, command, function, suite, beside, steps} {
			for _, d := range []defect{none, hangs, refuses, oneNode, cured, slow, oneRefuses, oneCured, refusalCured} {
				unobserved := l == steps && (d.Manner == wire.Refuses || d.After == wire.FirstRestart)
				if !unobserved && (!d.oneNode || len(t.servers) > 1) {
					cells = append(cells, plain(t, l, d))
				}
			}
		}
	}
	for _, l := range []load{client, command, function, beside} {
		cells = append(cells,
			cell{topology: single, load: l, defect: stalls, bound: tightBound},
			cell{topology: worker, load: l, defect: stalls, bound: tightBound},
			cell{topology: worker, load: l, defect: stalls, bound: looseBound},
			cell{topology: dependency, load: l, defect: stallsAfterCut, bound: tightBound},
			cell{topology: dependency, load: l, defect: waitsForTCP, bound: tightBound},
			cell{topology: dependency, load: l, defect: loading, bound: tightBound},
			cell{topology: dependency, load: l, defect: loading, bound: tightBound, health: true},
			cell{topology: dependency, load: l, defect: loadingLong},
			cell{topology: dependency, load: l, defect: loadingLong, health: true},
		)
	}
	for _, l := range []load{command, function} {
		cells = append(cells, plain(single, l, cached), plain(worker, l, cached))
		for _, d := range []defect{oneNode, oneCured, slow} {
			c := plain(dependency, l, d)
			c.spread = true
			cells = append(cells, c)
			if d != oneCured { // Without a store, parallel runs stay at one node until the check.
				c.topology = replicas
				cells = append(cells, c)
			}
		}
	}
	return cells
}

// defective returns the nodes that have the defect.
func (c cell) defective() []string {
	switch {
	case c.defect == none:
		return nil
	case c.defect.Manner == wire.Loads:
		return c.stores
	case c.defect.oneNode:
		return c.servers[len(c.servers)-1:]
	}
	return c.servers
}

// A fault is a word of --nemesis, and its time.
type fault struct {
	word      string
	at, lasts time.Duration
}

// faults returns what triggers the defect, and what cures it.
func (c cell) faults() []fault {
	victims := strings.Join(slices.Concat(c.servers, c.workers), ",")
	restart := fault{word: "kill:" + victims, at: time.Second, lasts: 500 * time.Millisecond}
	switch {
	case c.defect.After == wire.Reconnection, c.defect.Manner == wire.Waits:
		return []fault{{word: "partition:n1:silent", at: time.Second, lasts: longPartition}}
	case c.defect.After == wire.FirstRestart:
		cure := restart
		cure.at += 3 * shortTimeout
		return []fault{restart, cure}
	case c.defect.Manner == wire.Loads:
		restart.word = "stop:n1"
	}
	return []fault{restart}
}

func (c cell) parallel() int {
	if c.spread {
		return len(c.servers)
	}
	return 1
}

func (c cell) guarantees() []string {
	if c.bound == 0 {
		return nil
	}
	return []string{"unavailable for at most " + c.bound.String()}
}
