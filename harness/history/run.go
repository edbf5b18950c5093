package history

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// A Manifest is trial.json: what was tried, and how to try it again. It is
// written before the first operation, and again when the harness has chosen the timing.
type Manifest struct {
	// Version is of the run directory's layout and of every file in it.
	Version  int    `json:"version"`
	Target   string `json:"target"`
	Options  string `json:"options,omitempty"`
	File     string `json:"file,omitempty"` // that describes the target, if one does
	Workload string `json:"workload"`
	// WorkloadFile has the workload's weights, keys and claims, if a file does.
	WorkloadFile string `json:"workload_file,omitempty"`
	Nemesis      string `json:"nemesis"`
	// RequestedFaults are the families that the nemesis was asked for, if it is a schedule. Earlier releases did not record them.
	RequestedFaults []requested.Family `json:"requested_faults,omitempty"`
	World           string             `json:"world"`
	// Virtual says that times are: seconds passed as soon as nobody had anything to do.
	Virtual bool  `json:"virtual,omitempty"`
	Claim   Claim `json:"claim"`
	// Defaults are the promises that the run made besides its claim.
	Defaults defaults.Set `json:"defaults,omitempty"`
	// Kinds are those of the workload's own.
	Kinds Kinds `json:"kinds,omitempty"`
	// Elected is a regular expression of the line by which a node logs that it leads from then
	// on; its group, if it has one, is the term. Empty if no line says so.
	Elected string `json:"elected,omitempty"`
	// NoFailover and LeaderOnly are the target's declarations that no node takes over from another,
	// and that only the leader serves clients.
	NoFailover bool `json:"no_failover,omitempty"`
	LeaderOnly bool `json:"leader_only,omitempty"`
	// VolatileTerm is its declaration that a restart may make a node forget its term.
	VolatileTerm bool `json:"volatile_term,omitempty"`

	Nodes []string `json:"nodes"`
	// Roles are those of the nodes; none if all are alike.
	Roles map[string]string `json:"roles,omitempty"`
	// ServingRoles are those to which clients connect, and DependencyRoles those that are not under test. Runs of
	// earlier releases have neither.
	ServingRoles    []string `json:"serving_roles,omitempty"`
	DependencyRoles []string `json:"dependency_roles,omitempty"`

	Drivers Driven `json:"drivers,omitempty"`

	Concurrency int `json:"concurrency"`
	// RatePerSecond is of all clients together; 0 means as fast as they can.
	RatePerSecond float64 `json:"rate_per_second,omitempty"`
	// Operations bounds the quiet and faults phases by count; 0 means by time.
	Operations int           `json:"operations,omitempty"`
	Quiet      time.Duration `json:"quiet_ns"`
	Faults     time.Duration `json:"faults_ns"`
	Recovery   time.Duration `json:"recovery_ns"`
	Timeout    time.Duration `json:"timeout_ns"`
	Seed       uint64        `json:"seed"`
	// ValueSize is the length in bytes of the payload that stood for each written integer; 0
	// means that clients wrote the integers themselves.
	ValueSize int `json:"value_size,omitempty"`
	// Deletes is the percentage of updates that were requested to be deletes or removes; -1 means none, and
	// 0 the workload's default.
	Deletes int `json:"deletes,omitempty"`
	// Optional lists the workload's optional operations that the client has, such as Delete.
	Optional []Kind `json:"optional,omitempty"`
	// Settings are the values of the target's settings, by name.
	Settings map[string]string `json:"settings,omitempty"`
	// SyncTime is the typical duration of a simulated fsync; 0 means the default.
	SyncTime time.Duration `json:"sync_time_ns,omitempty"`
	// Age is the number of writes that the cluster had stored before the trial.
	Age int `json:"age,omitempty"`
	// Software lists the images or programs that the nodes have run.
	Software []Software `json:"software,omitempty"`
	// Engine is the checking algorithm that was asked for, if any.
	Engine string `json:"engine,omitempty"`
	// Derived lists which of these the harness chose. Quiet and Faults include any extension.
	Derived Derived `json:"derived,omitzero"`
	// Timeouts are those that the user or the target set.
	Timeouts Timeouts `json:"timeouts,omitzero"`
	// Replayed means that clients did what a history says, and no more: that is not little by
	// mistake. A replay of this run has them do the same again.
	Replayed bool `json:"replayed,omitempty"`
	// RecordedAnomaly, in a replay or its plan, is the anomaly that the replayed run showed.
	RecordedAnomaly string `json:"recorded_anomaly,omitempty"`
	// Request is set if the seed determines the run.
	Request *Request `json:"request,omitempty"`
	// Source names File, WorkloadFile and Test relative to the project, so that another checkout can replay the run.
	Source project.Source `json:"source,omitzero"`
	// Test is the name of the Go test that ran the trial; empty for a command's run.
	Test string `json:"test,omitempty"`
	// OfSystem means that the target is a rashomontest.System, so advice names the fields of that.
	OfSystem bool `json:"of_system,omitempty"`
	// TestFlags are the test's own flags and arguments, which a replay needs too.
	TestFlags []string `json:"test_flags,omitempty"`
	// Command repeats the run.
	Command string `json:"command,omitempty"`
	// KeyPrefix begins the keys that clients used, and not those of the history; empty
	// unless the cluster was there before the trial.
	KeyPrefix string    `json:"key_prefix,omitempty"`
	Started   time.Time `json:"started"`
}

// System is the target with its options: "raft reads=local".
func (m Manifest) System() string { return strings.TrimSpace(m.Target + " " + m.Options) }

// Asked is what a command line calls the target: "raft:reads=local", or its file.
func (m Manifest) Asked() string {
	return strings.TrimSuffix(cmp.Or(m.File, m.Target)+":"+m.Options, ":")
}

// IsTrial reports whether the run is one of this harness, with phases and a nemesis,
// as opposed to a history from elsewhere.
func (r *Run) IsTrial() bool { return r.Manifest.Version > 0 }

// A Run is what a run directory holds, as far as checkers and reports need it.
type Run struct {
	// Dir is where it was read from; empty for one that never was on disk.
	Dir      string
	Manifest Manifest
	History  History
	// Events are the nemesis's, ordered by Time.
	Events []Event
	// Steps are what the nodes' own copies of a replicated log say, by node; nil if the
	// target has no such log, or none that can be read. See also ReadOptions.LeaveSteps.
	Steps map[string][]Step
	// Probes is what the nodes reported about themselves; nil if they reported nothing.
	Probes *Probes
}

// Never is later than any time of a run.
const Never = time.Duration(math.MaxInt64)

// PhaseBegins returns when a phase began; Never if it did not.
func (r *Run) PhaseBegins(phase Phase) time.Duration {
	for _, e := range r.Events {
		if e.Type == PhaseBegins && e.Phase == phase {
			return e.Time
		}
	}
	return Never
}

// Healed returns when the last fault was healed, or else when the recovery phase
// began; Never if neither was.
func (r *Run) Healed() time.Duration {
	for _, e := range slices.Backward(r.Events) {
		if e.Type == Heal {
			return e.Time
		}
	}
	return r.PhaseBegins(Recovery)
}

// Issued returns what the workload had each client do, by Process modulo the Manifest's
// Concurrency. A final operation like the one before, which had failed, is left out: it was
// another try of that.
func (r *Run) Issued() [][]Operation {
	final := r.PhaseBegins(Final)
	issued := make([][]Operation, max(1, r.Manifest.Concurrency))
	last := make([]Operation, len(issued))
	for _, o := range r.History.Operations {
		if r.Manifest.Drivers != "" && o.Kind == DriverRun { // No client has issued it, and a replay runs its drivers again.
			continue
		}
		client := o.Process % len(issued)
		before := last[client]
		last[client] = o
		triedAgain := before.Invoke >= final && before.Outcome != OK && before.Kind == o.Kind && before.Key == o.Key && before.Input.Equal(o.Input)
		if !triedAgain {
			issued[client] = append(issued[client], o)
		}
	}
	return issued
}

// Members names the nodes that made up the cluster at a time.
func (r *Run) Members(at time.Duration) []string {
	for _, e := range slices.Backward(r.Events) {
		if e.Type == Members && e.Time <= at {
			return e.Nodes
		}
	}
	if len(r.Manifest.Nodes) > 0 {
		return r.Manifest.Nodes
	}
	return r.Nodes()
}

// Nodes names the cluster's nodes, also those that joined later or have left; where the run
// has no manifest, those through which operations went.
func (r *Run) Nodes() []string {
	if nodes := slices.Clip(r.Manifest.Nodes); len(nodes) > 0 {
		for _, e := range r.Events {
			if e.Type == Members {
				nodes = append(nodes, slices.DeleteFunc(slices.Clone(e.Nodes), func(node string) bool { return slices.Contains(nodes, node) })...)
			}
		}
		return nodes
	}
	seen := map[string]bool{}
	if packed := r.History.Packed; packed != nil {
		for _, node := range packed.nodes.texts {
			seen[node] = true
		}
		delete(seen, "")
	}
	for i := range r.History.Operations {
		if node := r.History.Operations[i].Node; node != "" {
			seen[node] = true
		}
	}
	return slices.Sorted(maps.Keys(seen))
}

// TakesLeader returns who led and is taken away, or cut off, by the fault that the event
// injects; empty if nobody is known to.
func (e Event) TakesLeader() string {
	if family := e.Of(); e.Type == Inject && (family.Away || family.Cuts && !e.OnlyClients()) && slices.Contains(e.Nodes, e.Leader) {
		return e.Leader
	}
	return ""
}
