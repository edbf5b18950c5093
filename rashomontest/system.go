package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// A System is a replicated server and its client. It needs one of Package, Command, Image, Containers, Compose and Main,
// unless each of its Roles has a program. Except in [Play], it also needs Dial, Drivers, Leader, Probe or LogPatterns.
type System struct {
	// Name identifies the system in messages, reports and comparisons. The default is the last element of its
	// Package, Image or Command.
	Name string

	// Package is a Go main package: a directory such as "./cmd/store", or a path with a version such as
	// "example.com/store@v1.2.0". It is built with its own go.mod. On Linux (amd64 or arm64) it runs in the simulation,
	// if that supports an installed Go release, and otherwise as local processes. An import path without a version is
	// built with the test's go.mod.
	Package string
	// Command is an executable, which runs as local processes and must stay in the foreground. With an Image, it
	// replaces the entrypoint.
	Command string
	// Image runs in containers, and needs an import of rashomontest/containers.
	Image string
	// Containers describes the nodes in the terms of testcontainers-go. See package rashomontest/containers.
	Containers Containers
	// Compose takes the nodes from the services of a Compose file. See package rashomontest/compose.
	Compose Compose
	// Main serves one node until it is killed. It suits a library, and runs in the simulation. There all nodes share
	// one process, so they must not keep state in global variables.
	Main func(Node) error

	// Roles are the kinds of nodes, if they are not all alike.
	Roles []Role

	// Args returns a node's arguments, and Env its further environment, as KEY=value. Files returns files to write
	// into its Data directory before each start, by name. Args and Env do not apply to Main.
	Args  func(Node) []string
	Env   func(Node) []string
	Files func(Node) map[string][]byte
	// Init returns what is done once, before a node's first start: files that the server then owns, and a command such
	// as "mystore format". Main can have only the files, and Containers neither.
	Init func(Node) Init
	// Restart is "on-failure", "on-failure:N" or "always" if the nodes run under a supervisor. They may then exit while a
	// service that they depend on is faulted, unreachable or recovering, and come back with a backoff.
	Restart string
	// StopSignal, such as "SIGINT", stops a node gracefully. It is killed after StopGracePeriod. The defaults are the image's
	// signal or SIGTERM, and 10 s.
	StopSignal      string
	StopGracePeriod time.Duration
	// Settings are tuning parameters and their values, with the default first. A hunt varies them by seed, and nodes find
	// them in Node.Settings. Nodes that Compose or Containers describe do not get them.
	Settings map[string][]string
	// SimulatedMemory and SimulatedDisk limit each node in the simulation, in bytes. The defaults are 2 GiB and 1 GiB.
	// The first does not apply to Main.
	SimulatedMemory, SimulatedDisk int64
	// Port is the port on which a node in a container serves clients. The default is the one that the container
	// exposes, or 7000 if it exposes none.
	Port int
	// Ports names further ports that each node needs, such as "raft".
	Ports []string
	// HostNames makes the addresses of peers host names, such as "n2:7000", and has nodes listen on 0.0.0.0. The fault
	// "newip" needs it. Local processes have host names only if World is netns.World().
	HostNames bool

	// Dial returns a client for the node at an address. It is called again after each operation whose outcome is
	// unknown, and also while the node is down. If it succeeds without a server, a hunt can see which workloads the
	// client supports. Otherwise the default is "register".
	Dial func(ctx context.Context, address string) (Client, error)
	// Drivers are the system's own load and check. They replace Dial, or run beside its clients.
	Drivers Drivers
	// Setup, if not nil, forms the cluster, for example by asking the first node to add the others. It is called once,
	// when all nodes listen, so it must retry by itself until there is a leader or its context ends. Each node's
	// Address is for Setup's own requests, and its Ports are what the other nodes need to reach it.
	Setup func(ctx context.Context, nodes []Peer) error
	// Ready, if not nil, returns nil once the node at an address serves. It replaces a harmless request of the client.
	Ready func(ctx context.Context, address string) error
	// Prepare, if not nil, is called once when the cluster is ready, for example to create a table. Its nodes are as for Setup.
	Prepare func(ctx context.Context, nodes []Peer) error
	// StartRestarts is how many times each node may exit and be restarted before the cluster is first ready, for
	// example because it tried to join too early. The default is up to 5, the limit is 100, and -1 means never.
	StartRestarts int
	// Leader, if not nil, asks the node at an address whether it leads, so that faults can be aimed at the leader. It
	// is called for all running nodes at once. Without it, Run and Hunt hit random nodes, and Compare searches for
	// the node that updates depend on.
	Leader func(ctx context.Context, address string) (leads bool, err error)
	// Shards replaces Leader if a node knows its term, or may lead several shards. It returns the term of each shard that
	// the node leads, by name. A system with one leader uses the name "".
	Shards func(ctx context.Context, address string) (terms map[string]uint64, err error)
	// LeaderOnly declares that only the leader serves clients. They are then moved until they find it.
	LeaderOnly bool
	// NoFailover declares that no node takes over from another, so that no failover is awaited or required.
	NoFailover bool
	// VolatileTerm declares that a restart may make a node forget its term. That allows a lower term, or a second leader in
	// one term, only after a restart.
	VolatileTerm bool

	// Membership, Maintenance and Upgrade enable the faults that do what an operator would. OwnFaults are further faults of
	// nodes, which Faults and hunts know by name.
	Membership  Membership
	Maintenance Maintenance
	Upgrade     *Upgrade
	OwnFaults   []harness.Fault

	// Model, if not nil, replaces the built-in workloads by a model of your own; see [Porcupine]. The client then needs
	// no particular methods. Violations of a model have the anomaly "disorder".
	Model Model
	// Engine names the algorithm that checks histories, such as "porcupine". The default is the fastest exact one. A
	// hunt uses only the workloads that the engine can check.
	Engine string

	// Guarantees are promised in place of linearizability, such as "monotonic reads" or "serializable".
	// Allow names anomalies that do not fail the test, such as "stale read".
	Guarantees, Allow []string
	// Forbid names anomalies that fail the test although the guarantees allow them, such as "duplicate elements".
	Forbid []string
	// Available says with which nodes the system must keep serving: "majority", "partial-partitions" or "every-node".
	Available string
	// Survives says what the data survives, if not a power loss of all nodes: "nothing", "kill" or "power loss on ext4".
	// Rashomon then chooses no fault that is worse.
	Survives string
	// Claims replace Guarantees and Allow for some workloads, by name.
	Claims map[string]Claim
	// Known has findings that do not fail the test, each with the reason. A key is the "finding" row of a failure, such
	// as "stale read after pause". Most seeds of a hunt avoid the events that these need.
	Known map[string]string
	// NoCASOfMissingKeys keeps the register workload from sending a compare-and-set to a key that was never written.
	NoCASOfMissingKeys bool
	// TombstoneLifetime, if positive, is how long the system remembers a delete. No node is kept away for longer.
	TombstoneLifetime time.Duration
	// IgnoreLogs are regular expressions for log lines that do not fail the test, such as a harmless recovered panic.
	IgnoreLogs []string
	// LogPatterns are regular expressions for lines that fail the test, besides those of panics and data races.
	LogPatterns []string
	// LogFiles are patterns of path.Match for further logs in a node's Data directory.
	LogFiles []string
	// Elected is a regular expression for the line by which a node logs that it leads. Its first group, if any, is the term,
	// and one named "shard" is the shard. Reports then show who led when.
	Elected string
	// Moments are regular expressions for log lines after which hunts inject faults, such as "prepared".
	Moments []string
	// Sometimes has regular expressions for log lines that some trial of a hunt must reach, by name.
	Sometimes map[string]string
	// ReplicatedLog reads the nodes' copies of a replicated log, so that they are checked against each other.
	ReplicatedLog harness.ReplicatedLog
	// Probe reads the state of each replica, so that they can be checked against each other.
	Probe Probe

	// Nodes, Workload and Faults fix what a hunt would otherwise vary. They are written as in the command's flags
	// --nodes, --workload and --nemesis, such as 3, "set" and "partition,powerloss".
	Nodes    int
	Workload string
	Faults   string
	// Duration is how long a trial injects faults. Rate is the number of operations per second of all clients
	// together, or -1 for no limit. By default both are adapted to the system. In [Play], Duration limits the function.
	Duration time.Duration
	Rate     float64
	// These are like the flags --concurrency, --timeout, --interval, --warmup and --recovery.
	Concurrency                         int
	Timeout, Interval, Warmup, Recovery time.Duration
	// Timeouts limit the waits for the system, such as the 3 minutes in which a cluster must start.
	Timeouts Timeouts
	// World replaces the default place to run nodes. For example, process.World() from package
	// harness/cluster/process runs a Package as local processes, and sim.World() simulates any system.
	World cluster.World
}

// A Claim is what a system promises for one workload. The zero value is linearizability.
type Claim = history.WorkloadClaim

// An Init prepares a node's empty disk. Its Args replace the node's in a run of the same program.
type Init = cluster.Init

// Timeouts limit the waits for a system to start, fail over and recover. A zero field means the default.
type Timeouts = harness.Timeouts

// Target converts the system for package harness. A target has no Model or Engine, so a system with those needs [System.Trial].
func (s System) Target() (harness.Target, error) {
	if s.Model != nil || s.Engine != "" {
		return harness.Target{}, errors.New("rashomontest: a target has no Model or Engine; use System.Trial")
	}
	return s.target(nil, false)
}

// Trial is like [System.Target], but returns a trial of that target with the system's Model and Engine.
// Give it a Workload or Nemesis of your own, and pass it to [Run] or [Hunt].
func (s System) Trial() (trial harness.Trial, err error) { return s.trial(false) }

// trial returns the trial. If it has the steps of a scenario, it needs no other load.
func (s System) trial(hasSteps bool) (trial harness.Trial, err error) {
	var model *typedmodel.Workload
	if s.Model != nil {
		if model, err = s.Model.workload(); err != nil {
			return trial, fmt.Errorf("rashomontest: invalid System.Model: %w", err)
		}
		trial.Workload = model
	}
	trial.Options.Engine = checker.Engine(s.Engine)
	trial.Target, err = s.target(model, hasSteps)
	if model != nil {
		trial.Target.Defaults.Rate = cmp.Or(s.Rate, model.Rate)
	}
	return trial, err
}

// target returns the target. The model may be nil.
func (s System) target(model *typedmodel.Workload, hasSteps bool) (harness.Target, error) {
	const containersPackage = "github.com/rashomon-io/rashomon/rashomontest/containers"
	described, err := s.describe(model, hasSteps)
	if err != nil {
		return harness.Target{}, fmt.Errorf("rashomontest: %w", err)
	}
	target := described.Build()
	if target.World == nil && target.WorldReason != "" {
		const missing = "rashomontest: this System runs in Docker, because %s; start Docker, and add to the test: import _ %q"
		return harness.Target{}, fmt.Errorf(missing, target.WorldReason, containersPackage)
	}
	if target.World == nil {
		return harness.Target{}, fmt.Errorf("rashomontest: a System with an Image needs: import _ %q", containersPackage)
	}
	if target.Claim, err = s.claim(); err != nil {
		return harness.Target{}, fmt.Errorf("rashomontest: %w", err)
	}
	return target, nil
}

func (s System) validate(hasSteps bool) error {
	hasLoad := s.load(hasSteps) != description.Load{}
	isObserved := s.describeRoles().HasLeader() || s.Probe.Read != nil || len(s.LogPatterns) > 0
	wantsNoLoad := workloadtable.Of(s.Workload).Load == workloadtable.Unloaded
	switch {
	case s.Dial == nil && s.Model != nil:
		return errors.New("a System needs Dial")
	case !hasLoad && !isObserved && !wantsNoLoad:
		return errors.New(`a System needs Dial; if its nodes take no requests, set Leader, Probe or LogPatterns, or the Workload "none"`)
	case s.Model != nil && (s.Workload != "" || s.Guarantees != nil):
		return errors.New(`System.Workload and Guarantees do not apply to a Model; to allow its violations, add "disorder" to Allow`)
	case s.Model != nil && len(s.Claims) > 0:
		return errors.New("System.Claims does not apply to a Model")
	case !slices.Contains([]checker.Engine{"", checker.Porcupine, checker.Search, checker.Zones, checker.Polynomial}, checker.Engine(s.Engine)):
		return fmt.Errorf("invalid System.Engine %q (want porcupine, search, zones or polynomial)", s.Engine)
	case s.StartRestarts < -1 || s.StartRestarts > runpolicy.MaxStartRestarts:
		return fmt.Errorf("invalid System.StartRestarts %d (want at most %d, or -1 for none)", s.StartRestarts, runpolicy.MaxStartRestarts)
	case s.Leader != nil && s.Shards != nil:
		return errors.New("System.Shards replaces Leader; set only one of them")
	case s.Concurrency < 0 || s.Concurrency > harness.MaxConcurrency:
		return fmt.Errorf("invalid System.Concurrency %d (want 1 to %d)", s.Concurrency, harness.MaxConcurrency)
	case min(s.Timeout, s.Interval, s.Warmup, s.Recovery) < 0:
		return errors.New("System.Timeout, Interval, Warmup and Recovery must not be negative")
	case s.Duration < 0:
		return fmt.Errorf("invalid System.Duration %v (want a positive duration)", s.Duration)
	case s.Rate < 0 && s.Rate != -1 || math.IsNaN(s.Rate) || math.IsInf(s.Rate, 0):
		return fmt.Errorf("invalid System.Rate %v (want operations per second, or -1 for no limit)", s.Rate)
	case s.Nodes < 0 || s.Nodes > cluster.MaxNodes:
		return fmt.Errorf("invalid System.Nodes %d (want 1 to %d)", s.Nodes, cluster.MaxNodes)
	}
	return nil
}

func (s System) open(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	if s.Dial == nil {
		return drivers.NoClient{}, nil
	}
	return s.Dial(ctx, c.ClientAddress(node, ""))
}
