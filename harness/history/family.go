package history

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A Family is what is known of a kind of fault by its name, for those who judge a run
// or tell of it. How it is injected is a nemesis.Family.
type Family struct {
	// Name is its word, in --nemesis, in events and in reports.
	Name string `json:"-"`
	// On is what it acts on.
	On Surface `json:"on,omitempty"`
	// Did is what had happened, after "had": to the nodes ("been killed"), to their
	// clocks or to their links. Empty means "been affected by" and the name.
	Did string `json:"did,omitempty"`
	// Cuts means that nothing comes over its links.
	Cuts bool `json:"cuts,omitempty"`
	// Away means that its nodes do nothing while it is in force: they are on no side of
	// a partition, and a leader among them is taken away.
	Away bool `json:"away,omitempty"`
	// Ends means that its nodes end when it is injected, and are started when it is healed.
	Ends bool `json:"ends,omitempty"`
	// Exits means that its nodes may end by themselves while it is in force, which is no
	// crash then; and if Ends is set, too, also later, as what was done to them stays.
	Exits bool `json:"exits,omitempty"`
	// Instant means that it is over as soon as it was injected, for there is nothing to heal.
	Instant bool `json:"instant,omitempty"`

	Jepsen JepsenWords `json:"-"`
}

// JepsenWords are those of Jepsen's nemeses for a family, besides start-NAME and
// stop-NAME.
type JepsenWords struct {
	Injects, Heals []string // the :f of an action
	Did, Undid     []string // what the action says that it did to a node
}

// A Surface is what a family acts on.
type Surface string

const (
	OnNodes  Surface = "" // that run; and of these, perhaps some processes alone
	OnLinks  Surface = "links"
	OnClocks Surface = "clocks"
	// OnMembers is who makes up the cluster.
	OnMembers Surface = "members"
)

func familyOf(row *family.Row) Family {
	return Family{
		Name: row.Name, On: Surface(row.On), Did: row.Did, Jepsen: JepsenWords(row.Jepsen),
		Cuts: row.Cuts, Away: row.Away, Ends: row.Ends, Exits: row.Exits, Instant: row.Instant,
	}
}

// Random is in the name of a shape whose faults hit random nodes in place of the leader.
const Random = "random"

// AtRandom is how a fault's shape that aims at the leader, or spares it, is told in a system
// that has none, ever: "random-minority" in place of "leader-minority".
func AtRandom(shape string) string {
	told := strings.NewReplacer("leader", Random, "follower", Random).Replace(shape)
	if told == shape {
		return Random + "-" + shape
	}
	return told
}

// Families are all that are built in, in the order of reports.
var Families = xslices.Map(family.All, familyOf)

// Is reports whether f is the given built-in family, and not a custom family with its name.
func (f Family) Is(builtin Family) bool { return f.Name == builtin.Name && f.Did == builtin.Did }

// Of returns what is known of the event's family: of one that is neither built in nor
// described by the event, its name. The event's own description takes precedence over a
// maintenance family, wipe, newip and lostreply, because custom families of those names predate them.
func (e Event) Of() Family {
	if i := slices.IndexFunc(Families, func(f Family) bool { return f.Name == e.Family }); i >= 0 && (e.Own == nil || !family.Named(e.Family).Replaceable) {
		return Families[i]
	}
	var known Family
	if e.Own != nil {
		known = *e.Own
	}
	known.Name, known.Did = e.Family, cmp.Or(known.Did, "been affected by "+e.Family)
	return known
}
