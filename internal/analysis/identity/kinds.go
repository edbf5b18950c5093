package identity

import (
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A Kind is a kind of event: Restart, the name of a fault family, or what happened to a role, as in "db restarted".
type Kind string

// Restart is the kind of every event after which a node starts again from its files.
const Restart Kind = "restart"

// KindOf returns the kind of the fault family with a name.
func KindOf(name string) Kind {
	if family.Named(name).OnlyRestarts {
		return Restart
	}
	return Kind(name)
}

// KindsOf returns all kinds that a fault belongs to. A power loss, for example, is also a restart.
func KindsOf(f history.Family) []Kind {
	if marks.RowOf(f).Restarts() {
		return xslices.Distinct([]Kind{KindOf(f.Name), Restart})
	}
	return []Kind{KindOf(f.Name)}
}

// roleVerbs has what the kinds of events do to a role.
var roleVerbs = func() map[Kind]string {
	verbs := map[Kind]string{Restart: "restarted"}
	for _, row := range family.All {
		if row.RoleState != "" {
			verbs[Kind(row.Name)] = row.RoleState
		}
	}
	return verbs
}()

// atRole returns the kind that an event counts as if it hits a role. Its callers see no difference between a graceful
// stop and a kill.
func (k Kind) atRole() Kind {
	if family.Named(string(k)).Graceful {
		return Restart
	}
	return k
}

// Of returns the kind that names a fault best.
func Of(fault history.Event) Kind {
	kind := KindOf(fault.Family)
	if fault.Role == "" || fault.OnlyClients() {
		return kind
	}
	return kind.withRole(fault.Role)
}

// withRole returns the kind of such an event at a role, if there is a verb for that.
func (k Kind) withRole(role string) Kind {
	if verb := roleVerbs[k.atRole()]; verb != "" {
		return Kind(role + " " + verb)
	}
	return k
}

// General returns the kind without its role. It reads what withRole writes, because known findings and stored results have
// kinds only as text.
func (k Kind) General() Kind {
	_, did, _ := strings.Cut(string(k), " ")
	for general, verb := range roleVerbs {
		if verb == did {
			return general
		}
	}
	return k
}

// kindsOfFault returns all kinds that an injected fault belongs to.
func kindsOfFault(fault history.Event) []Kind { return append(KindsOf(fault.Of()), Of(fault)) }

// Before returns the kinds of the events that had begun by a time, which is the run's end if it is zero.
func Before(run *history.Run, at time.Duration) (kinds []Kind) {
	if run.Manifest.Age > 0 {
		kinds = append(kinds, Restart)
	}
	for _, e := range run.Events {
		switch {
		case at > 0 && e.Time-e.Took > at:
		case e.Type == history.Inject:
			kinds = append(kinds, kindsOfFault(e)...)
		case e.Type == history.Restart && e.Took > 0:
			kinds = append(kinds, Restart)
		}
	}
	slices.Sort(kinds)
	return slices.Compact(kinds)
}

// PossibleFrom returns the first time by which events of all the needed kinds had begun, or history.Never.
func PossibleFrom(run *history.Run, needed []Kind) time.Duration {
	first := history.Never
	for _, e := range append([]history.Event{{}}, run.Events...) {
		if at := max(e.Time-e.Took, 1); at < first && Include(Before(run, at), needed) {
			first = at
		}
	}
	return first
}

// Hit reports whether an event of one of the kinds had affected the node by a time.
func Hit(run *history.Run, kinds []Kind, node string, at time.Duration) bool {
	restarts := slices.Contains(kinds, Restart)
	return restarts && run.Manifest.Age > 0 || slices.ContainsFunc(run.Events, func(e history.Event) bool {
		switch {
		case e.Time-e.Took > at:
			return false
		case e.Type == history.Inject:
			needed := slices.ContainsFunc(kindsOfFault(e), func(k Kind) bool { return slices.Contains(kinds, k) })
			return needed && (len(e.Nodes) == 0 || slices.Contains(e.Nodes, node))
		}
		return restarts && e.Type == history.Restart && e.Took > 0
	})
}

// Include reports whether the kinds include all that are needed.
func Include(kinds, needed []Kind) bool {
	return !slices.ContainsFunc(needed, func(k Kind) bool { return !slices.Contains(kinds, k) })
}

// OnlyDelays reports whether events of the kind merely change the timing.
func (k Kind) OnlyDelays() bool { return family.Named(string(k)).OnlyDelays }

// Essential returns the kinds that should name a finding, in order. It leaves out what another kind implies,
// and delays beside other events, because the next run with the same bug will be delayed in another way.
func Essential(kinds []Kind) []Kind {
	implied := slices.ContainsFunc(kinds, func(k Kind) bool { return len(KindsOf(history.Event{Family: string(k)}.Of())) > 1 })
	namesRole := func(kind Kind) bool {
		general := kind.atRole()
		return slices.ContainsFunc(kinds, func(k Kind) bool { return k != general && k.General() == general })
	}
	essential := xslices.Filter(kinds, func(k Kind) bool { return !k.OnlyDelays() && (k != Restart || !implied) && !namesRole(k) })
	if len(essential) == 0 {
		essential = slices.Clone(kinds)
	}
	slices.Sort(essential)
	return slices.Compact(essential)
}

// Join joins the names of kinds.
func Join(kinds []Kind, separator string) string {
	return strings.Join(xslices.Map(kinds, func(k Kind) string { return string(k) }), separator)
}
