package nemesis

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// An Entry is a word that Parse accepts, and what it means.
type Entry struct{ Word, Meaning string }

// List describes all words that Parse accepts, including those of the custom families. Each
// Meaning is one line that can be read on its own. List panics as With does.
func List(own ...Family) []Entry {
	all, err := families(own)
	if err != nil {
		panic("nemesis: " + err.Error())
	}
	var list []Entry
	for _, f := range all {
		list = slices.Concat(list, []Entry{{f.Name, f.Doc}}, f.listShapes(), f.listSelectors(), f.listModes())
	}
	byName := family.Names(func(row *family.Row) bool { return row.ByName })
	return append(list,
		Entry{"kill:role=router", "kill one node that has the given role; works with other faults too"},
		Entry{"kill:leader:role=meta", "apply any variant to the nodes of one role"},
		Entry{"partition:role=api:to=db", "hit only the links between the victims and another role, or the listed nodes; works with other faults of links too"},
		Entry{"latency:all:port=peer", "hit only the connections to one of the target's ports, or to main"},
		Entry{"kill:n1,n3", "kill the named nodes; works with other faults too"},
		Entry{"partition:clients-n1,n3", "hit the links between clients and the named nodes; works with latency, slow and lostreply too"},
		Entry{`pause@log:"election won"`, "log trigger: inject the fault when any node logs a line that matches the regular expression"},
		Entry{`pause@n1:log:"election won"`, "log trigger: inject the fault when the named node logs a matching line"},
		Entry{`kill:writer@log:"election won"`, "log trigger: inject the fault on the node that logged the matching line"},
		Entry{`partition:writer-minority@log:"election won"`, "log trigger: any leader-… variant, with the node that logged the line in place of the leader"},
		Entry{`kill:after=20ms@log:"election won"`, "log trigger: wait a random time, up to this long, after the line"},
		Entry{"kill:writer@before:wal.go:120", "site trigger: inject the fault just before a node's file, network, lock or channel operation at that line"},
		Entry{"kill:writer@n1:after:wal.go:120#3", "site trigger: inject the fault just after the named node has performed the operation three times"},
		Entry{"kill:for=10ms", "heal each fault after about this long; for=always injects one fault that lasts the whole phase"},
		Entry{"kill:every=500ms", "inject at random times, this far apart on average, independently of the other faults"},
		Entry{"latency:all:delay=5ms", "delay traffic by this much on average"},
		Entry{"no-clock", "leave one family out of all, or out of the default faults of a run or a hunt"},
		Entry{"max-skew=2s", "keep every clock within this much of the right time"},
		Entry{"clock:one:offset=-1h", "make a clock jump by exactly this much"},
		Entry{"latency:stall:writes=8", "stall or cut at one of the next 8 writes, instead of the next"},
		Entry{"latency:stall:quiet=300ms", "stall or cut only a connection that is new, or has sent nothing for this long"},
		Entry{"latency:stall:for=5s:failover=200ms", "heal a stall up to 200 ms after the next change of leader, if that comes first"},
		Entry{"clock:if-supported", "go on without the fault, and say so, where the world cannot inject it; works with other faults too"},
		Entry{"default", "partition, kill, pause and clock, and powerloss in simulation, as far as the data must survive them"},
		Entry{"all", "every fault that the world supports, except " + plural.And(byName)},
		Entry{"overlap", "let a fault start before the previous one is healed, as in all,overlap"},
		Entry{"liveness", "finally heal only a majority of the nodes and require it to serve, as in partition,kill,liveness"},
		Entry{"partition,kill,cases:for=4s:rest=2s", "begin with the long faults of a comparison, and keep clients on their side of partitions"},
		Entry{"episode:leader:pause:with=clock-back", "set the leader's clock back, and pause it until the others have taken over; episodes are played in their order"},
		Entry{"episode:follower:partition:meanwhile=many:return=lead", "cut a follower off during many updates, then make it the leader and read the data through it"},
		Entry{"episode:both:kill:moment=election", "kill a new leader and a follower as soon as the leader has been elected"},
		Entry{"none", "inject no faults"})
}

// listShapes describes each shape, and the word that selects all shapes of client links.
func (f *Family) listShapes() (list []Entry) {
	grouped := false
	for _, s := range f.Shapes {
		if s.atSite {
			list = append(list, Entry{f.Name + ":" + s.Name + "@before:wal.go:120", s.Doc})
			continue
		}
		if s.clients && !grouped {
			grouped = true
			doc := cmp.Or(f.clientsDoc, f.describe("the links between clients and nodes"))
			list = append(list, Entry{f.Name + ":" + cluster.Clients, doc + " (random variant)"})
		}
		list = append(list, Entry{f.Name + ":" + s.Name, f.describe(s.Doc)})
	}
	return list
}

// describe completes the Doc of one of the family's shapes.
func (f *Family) describe(victims string) string {
	switch {
	case f.action != "":
		return f.action + " " + victims
	case !f.row().Custom || victims == "":
		return victims
	}
	return "inject " + f.Name + " on " + victims
}

// listSelectors gives an example of each selector that only some families accept.
func (f *Family) listSelectors() (list []Entry) {
	if f.row().Takes(family.Rooms) {
		list = append(list, Entry{"rooms:n1,n2,n3/n4,n5", "partition the named groups of nodes from each other, like separate data centres"})
	}
	if f.row().Takes(family.Files) {
		list = append(list, Entry{f.Name + ":n1:snapshots", f.describe("n1") + `, choosing among files whose path contains "snapshots"; works with any variant`})
	}
	if f.ByProcess {
		list = append(list, Entry{f.Name + ":leader@redis-server", f.describe("only the leader's processes named redis-server") + "; works with any variant"})
	}
	return list
}

// listModes describes the modes, and how to combine one with a shape.
func (f *Family) listModes() (list []Entry) {
	if len(f.Modes) < 2 {
		return nil
	}
	var names []string
	for _, m := range f.Modes {
		if !m.byName {
			names = append(names, m.Name)
		}
		if m.Doc != "" {
			list = append(list, Entry{f.Name + ":" + m.Name, m.Doc})
		}
	}
	last := len(names) - 1
	if last == 0 { // the usual mode has no name
		return list
	}
	return append(list, Entry{
		f.Name + ":" + f.Shapes[0].Name + ":" + names[last],
		"add a mode to any " + f.Name + " variant: " + strings.Join(names[:last], ", ") + " or " + names[last] + " (default: random)",
	})
}
