package catalog

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A World describes a place where nodes run.
type World struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Needs       string `json:"needs"`

	// cluster.World.Supports answers for the current machine and may start a container, so
	// what a world can do in principle is declared here. A test compares the two.
	lacks      []cluster.Fault
	conditions map[cluster.Fault]string
}

// Support says whether a world can inject a fault.
type Support struct {
	Supported bool `json:"supported"`
	// Condition is what a supported fault needs beyond the world's own requirements.
	Condition string `json:"condition,omitempty"`
}

// Supports reports whether the world has all the given abilities on a suitable machine.
func (w World) Supports(needs ...cluster.Fault) Support {
	var conditions []string
	for _, need := range needs {
		if condition := w.conditions[need]; condition != "" {
			conditions = append(conditions, condition)
		} else if slices.Contains(w.lacks, need) || !slices.Contains(worlds.Faults, need) && !slices.Contains(targetFaults, need) {
			return Support{}
		}
	}
	return Support{Supported: true, Condition: strings.Join(conditions, "; ")}
}

// targetFaults depend on the target, and work in every world that does not list them as lacking.
var targetFaults = []cluster.Fault{cluster.MembersFault, cluster.TransferFault, cluster.SnapshotFault, cluster.CompactFault, cluster.DefragFault, cluster.AdminFault}

const needsPtrace = "Linux on amd64 or arm64, and a kernel that allows ptrace"

// Worlds are the built-in worlds.
var Worlds = []World{
	{
		Name:        "process",
		Description: "local processes, connected through TCP proxies on the loopback interface",
		Needs:       "Linux or macOS, and the target's programs",
		lacks:       []cluster.Fault{cluster.LossFault, cluster.SignalFault, cluster.AddressFault},
		conditions:  map[cluster.Fault]string{cluster.ClockFault: needsPtrace, cluster.DiskFault: "Linux, /dev/fuse, and root or user namespaces"},
	},
	{
		Name:        "netns",
		Description: "local processes, each with its own IP address and host name, and with packet-level network faults",
		Needs:       "Linux with unprivileged user namespaces, and the target's programs; for network faults, nftables and NFQUEUE",
		conditions:  map[cluster.Fault]string{cluster.ClockFault: needsPtrace, cluster.DiskFault: "access to /dev/fuse"},
	},
	{
		Name:        "docker",
		Description: "containers, with packet-level network faults and a clock for each node",
		Needs:       "a Docker engine; for network faults, nftables and NFQUEUE in its kernel",
		conditions:  map[cluster.Fault]string{cluster.ClockFault: needsPtrace, cluster.DiskFault: "FUSE in the engine's kernel"},
	},
	{
		Name:        "kubernetes",
		Description: "one pod for each node, in the cluster and namespace that kubectl uses",
		Needs:       "Kubernetes 1.30 or later and RASHOMON_IMAGE; for network faults, NET_ADMIN, nftables and NFQUEUE",
		lacks:       []cluster.Fault{cluster.DiskFault, cluster.VersionFault, cluster.AddressFault},
		conditions:  map[cluster.Fault]string{cluster.ClockFault: needsPtrace},
	},
	{
		Name:        "sim",
		Description: "a deterministic simulation, with virtual time and in-memory networks and disks",
		Needs:       "for repeatable seeds, a release binary or a supported Go toolchain; for unmodified Go servers, Linux; for other programs and images, linux/amd64",
		conditions: map[cluster.Fault]string{
			cluster.PauseFault:   "the patched Go runtime, which harness.Run lacks under plain \"go test\"",
			cluster.SignalFault:  "nodes that are not Go functions",
			cluster.AddressFault: "nodes that do not use Program.Run",
			sites.Fault:          "nodes that are a Go package",
			sites.HoldFault:      "nodes that communicate over TCP",
		},
	},
	{
		Name:        "attach",
		Description: "an existing cluster, selected with --world attach:FILE",
		Needs:       "a JSON file that lists the nodes and the commands that inject faults, and --consent",
		lacks: []cluster.Fault{
			cluster.DelayFault, cluster.RateFault, cluster.LossFault, cluster.ClientFault, cluster.SignalFault,
			cluster.ClockFault, cluster.DiskFault, cluster.VersionFault, cluster.MembersFault, cluster.CompactFault, cluster.AdminFault, cluster.AddressFault,
		},
		conditions: map[cluster.Fault]string{
			cluster.CutFault:   "cut and heal commands in the attach file (silent partitions only)",
			cluster.KillFault:  "kill and start commands in the attach file",
			cluster.StopFault:  "stop, kill and start commands in the attach file",
			cluster.PauseFault: "pause and resume commands in the attach file",
		},
	},
}
