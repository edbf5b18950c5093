package trial

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Unreached checks the families that could not reach the system. It returns why the first such
// family makes the run vacuous, and notes about the others.
//
// A family makes the run vacuous if the user named it, if the nodes are connected in a way that
// evades it, or if no other family could reach the system either. A shrunk run may use neither
// disks nor links, so only a bypass counts against it.
func Unreached(run *history.Run, firstLoss time.Duration) (vacuous string, notes []string) {
	families := coverFamilies(run, firstLoss)
	asked := requestedFamilies(run.Manifest)
	anyPossible := slices.ContainsFunc(families, func(f *familyCoverage) bool { return f.Faults > 0 && f.Reach != counts.Unreachable })
	for _, f := range families {
		var reason string
		var required bool
		// The default faults must work in worlds that lack one of them.
		demanded := asked[f.Name].Named && !family.Named(f.Name).Default
		switch {
		case f.Reach == counts.Unreachable:
			reason = unreachedSentence(f.Coverage)
			excused := f.refusal != "" && asked[f.Name].IfSupported
			required = asked[f.Name].Named && !excused || f.misconfigured || !anyPossible || driverrun.IsScenario(run.Manifest)
			if run.Manifest.Replayed {
				required = f.misconfigured && f.total.Bypass != ""
			}
		case f.Reach == counts.NotInjected && f.unsupported && demanded:
			reason = fmt.Sprintf("No %s fault can be injected: %s. Fix that, or remove %[1]s from %[3]s.", f.Name, strings.TrimSuffix(f.Detail, "."), faultsSetting(run.Manifest))
			required = true
		default:
			continue
		}
		if required && vacuous == "" {
			vacuous = reason
		} else if !required {
			notes = append(notes, unreachedNote(f.Coverage, asked[f.Name].Named))
		}
	}
	return vacuous, notes
}

// unreachedNote gives advice only on a family that the user has named, because the advice may be to remove it.
func unreachedNote(row counts.Coverage, named bool) string {
	if named {
		return fmt.Sprintf("The %s faults could not reach the system. %s", row.Name, row.Advice)
	}
	return fmt.Sprintf("The %s faults could not reach the system: %s.", row.Name, row.Detail)
}

func unreachedSentence(row counts.Coverage) string {
	return fmt.Sprintf("The %s faults could not reach the system: %s. %s", row.Name, row.Detail, row.Advice)
}

const syncAdvice = "Configure the system to sync, or use powerloss to see what it loses."

// faultsSetting names the place where the user chooses the faults.
func faultsSetting(m history.Manifest) string {
	if driverrun.IsScenario(m) {
		return "the scenario"
	}
	if m.OfSystem {
		return "System.Faults"
	}
	return "the nemesis"
}

func clockAdvice(m history.Manifest) string {
	if m.File != "" || m.OfSystem {
		return "Remove clock from " + faultsSetting(m) + "."
	}
	return "In Program.Run, read the time of day from Env.Now instead of time.Now, or remove clock from the nemesis."
}

func peerAdvice(m history.Manifest) string {
	switch {
	case worlds.Contained(m.World), m.World == "netns":
		return "Make the nodes communicate with each other directly over IPv4, or remove network faults from " + faultsSetting(m) + "."
	case driverrun.IsScenario(m) && m.Virtual:
		return "Make the nodes send their messages over connections to the addresses in Node.Peers, or remove network faults from the scenario."
	case m.OfSystem && m.Virtual:
		return "Make the nodes send their messages over connections to the addresses in Node.Peers, or set System.Faults to faults that need no network."
	case m.OfSystem:
		return "Make nodes dial and advertise only the addresses in Node.Peers, or give each node its own address (System.World = netns.World())."
	case m.Virtual && m.File != "":
		return "Make the nodes communicate with each other at {{.Peers.NODE}}, or remove network faults from the nemesis."
	case m.Virtual:
		return "Connect the nodes at the addresses in Place.Peers (in Program.Run, with Env.Network), or remove network faults from the nemesis."
	case m.File != "":
		return "Make nodes dial and advertise only {{.Peers.NODE}} or {{.Ports.NAME.Public}}, or use --world netns."
	}
	return "Make nodes dial and advertise only Place.Peers or Port.Public, or give each node its own address (--world netns, netns.World())."
}

func clientAdvice(m history.Manifest) string {
	if m.File != "" {
		return "Connect clients to {{.Address}} or {{.Ports.NAME}}, or to the address in the open request."
	}
	if m.OfSystem {
		return "Connect clients to the address that System.Dial receives."
	}
	return "Connect clients to the addresses of the Cluster that Target.Open receives."
}

func diskAdvice(m history.Manifest) string {
	const inMemory = "; for an in-memory system, use kill."
	switch {
	case m.OfSystem && worlds.Contained(m.World):
		return "Store data in Node.Data, or mount a volume at the data directory" + inMemory
	case m.OfSystem:
		return "Store data in files under Node.Data" + inMemory
	case m.Virtual && m.File == "":
		return "Store data in Place.Data (in Program.Run, through Env.Disk instead of package os)" + inMemory
	case worlds.Contained(m.World) && m.File != "":
		return "Name the data directory in the target file, as in data: [/var/lib/mysql], or store data in {{.Data}}" + inMemory
	case worlds.Contained(m.World):
		return "Name the data directory in Program.DataDirs, or store data in Place.Data" + inMemory
	case m.File != "":
		return "Make the program store its data in {{.Data}}" + inMemory
	}
	return "Make the program store its data in Place.Data" + inMemory
}
