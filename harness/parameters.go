package harness

import (
	"cmp"
	"maps"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Parameters are the sizes, rates and lengths of a trial. [Trial] and [Defaults] embed them, so a literal of either can
// name these fields directly. A zero field is not set. Their JSON is that of saved failures.
type Parameters struct {
	// Nodes is the size of the cluster, by default 5 and at most cluster.MaxNodes.
	Nodes int `json:"nodes,omitempty"`
	// Concurrency is the number of clients, which are spread evenly over the nodes that serve. The default is 4 for each
	// node, and 4 observers for most built-in workloads.
	Concurrency int `json:"concurrency,omitempty"`
	// Rate is the number of operations per second of all clients together, if the system answers at once (see [Rate]).
	// The default is 600, or less if the system answers slowly. A negative rate means no limit.
	Rate float64 `json:"rate,omitempty"`
	// Operations, if positive, also ends the quiet and faults phases after so many.
	Operations int `json:"operations,omitempty"`
	// Deletes is the percentage of updates, at most 50, that delete a key or remove an element
	// from a set; -1 means none, except in the kv workload. By default there are a few if the
	// client can delete, and a hunt varies it by seed.
	Deletes int `json:"deletes,omitempty"`

	// Quiet is how long the load runs before the faults, by default 2 s.
	Quiet time.Duration `json:"warmup_ns,omitempty"`
	// Duration is the length of the faults phase. The default is 20 s plus the waits of a paced schedule (see Stage.Pace).
	Duration time.Duration `json:"duration_ns,omitempty"`
	// Recovery is how long the load runs after the faults are healed, by default 3 s.
	Recovery time.Duration `json:"recovery_ns,omitempty"`
	// Timeout limits one client call. By default it is derived from the quiet phase, and at least 250 ms.
	Timeout time.Duration `json:"timeout_ns,omitempty"`
	// ValueSize, if not 0, makes clients store each integer as a self-checking payload of this
	// many bytes, from MinValueSize to MaxValueSize. The client must be a PayloadClient.
	// Large values lower the default Rate.
	ValueSize int `json:"value_size,omitempty"`

	// Timeouts limit the waits for the system to start, fail over and recover.
	Timeouts Timeouts `json:",embed"`
	// Waits, if not nil, pace the schedule in place of the system's behavior, to repeat an earlier run.
	Waits []history.Wait `json:"waits,omitempty"`

	// Settings are values for the target's Settings, by name. The others have their defaults.
	Settings map[string]string `json:"settings,omitempty"`
	// SyncTime is the typical duration of an fsync in a deterministic simulation; default
	// DefaultSyncTime. Other worlds ignore it.
	SyncTime time.Duration `json:"sync_time_ns,omitempty"`
	// Age, if positive, starts the nodes from the disks of a cluster that has stored this many writes of ValueSize.
	// The last of three or more nodes has missed them, and starts with the faults. The nodes must be a Go package
	// in simulation, and the trial must be run by package rashomontest or the command, which age the cluster first.
	Age int `json:"age,omitempty"`
	// FailFast stops the load at the first violation and keeps copies of the nodes' data in the run directory.
	// Recovery and final reads follow. The Workload must be a Streamer.
	FailFast bool `json:"fail_fast,omitempty"`
}

// Timeouts limit how long the harness waits for the system. A zero field selects the default.
type Timeouts struct {
	// Start limits the time from starting the nodes until the cluster is ready and prepared.
	// The default is 3 minutes, or what the services' health checks allow if that is longer.
	Start time.Duration `json:"start_timeout_ns,omitempty"`
	// Ready limits one readiness check, per node. By default the limit begins at 500 ms for
	// the whole cluster and doubles whenever a check reaches it, up to 10 s per node.
	Ready time.Duration `json:"ready_timeout_ns,omitempty"`
	// Leader limits one query for the leader. The default is three times what a query takes
	// on the healthy cluster, and at least 500 ms.
	Leader time.Duration `json:"leader_timeout_ns,omitempty"`
	// Failover limits how long a paced schedule waits at a time, for a failover or for
	// service. The default is 45 s.
	Failover time.Duration `json:"failover_timeout_ns,omitempty"`
	// Recovery limits the time from healing the last fault until every node serves again. The
	// default is 1 minute, or twice the start time if that is longer; a restarted node
	// that does not accept connections yet first gets up to Start.
	Recovery time.Duration `json:"recovery_timeout_ns,omitempty"`
	// Membership limits the time for the cluster to agree that a node joins or leaves. The
	// default is 20 s, or twice the start time if that is longer.
	Membership time.Duration `json:"membership_timeout_ns,omitempty"`
	// Settle limits how long the final reads are repeated without any progress, while acknowledged
	// updates are missing or nodes disagree. What is still missing then is lost. The default is 10 s.
	// If the claim allows updates to be late and requires them to arrive, it is up to 5 minutes in simulation, and
	// a real replica that is behind gets until 70 s after the last fault.
	Settle time.Duration `json:"settle_timeout_ns,omitempty"`
}

// Or returns p with each field that is not set taken from defaults. Settings are merged by name.
func (p Parameters) Or(defaults Parameters) Parameters {
	merged := Parameters{
		Nodes:       cmp.Or(p.Nodes, defaults.Nodes),
		Concurrency: cmp.Or(p.Concurrency, defaults.Concurrency),
		Rate:        cmp.Or(p.Rate, defaults.Rate),
		Operations:  cmp.Or(p.Operations, defaults.Operations),
		Deletes:     cmp.Or(p.Deletes, defaults.Deletes),
		Quiet:       cmp.Or(p.Quiet, defaults.Quiet),
		Duration:    cmp.Or(p.Duration, defaults.Duration),
		Recovery:    cmp.Or(p.Recovery, defaults.Recovery),
		Timeout:     cmp.Or(p.Timeout, defaults.Timeout),
		ValueSize:   cmp.Or(p.ValueSize, defaults.ValueSize),
		Timeouts:    p.Timeouts.or(defaults.Timeouts),
		Waits:       p.Waits,
		Settings:    p.Settings,
		SyncTime:    cmp.Or(p.SyncTime, defaults.SyncTime),
		Age:         cmp.Or(p.Age, defaults.Age),
		FailFast:    p.FailFast || defaults.FailFast,
	}
	if len(p.Waits) == 0 {
		merged.Waits = defaults.Waits
	}
	if len(defaults.Settings) > 0 {
		merged.Settings = maps.Clone(defaults.Settings)
		maps.Copy(merged.Settings, p.Settings)
	}
	return merged
}

func (t Timeouts) or(defaults Timeouts) Timeouts {
	return Timeouts{
		Start:      cmp.Or(t.Start, defaults.Start),
		Ready:      cmp.Or(t.Ready, defaults.Ready),
		Leader:     cmp.Or(t.Leader, defaults.Leader),
		Failover:   cmp.Or(t.Failover, defaults.Failover),
		Recovery:   cmp.Or(t.Recovery, defaults.Recovery),
		Membership: cmp.Or(t.Membership, defaults.Membership),
		Settle:     cmp.Or(t.Settle, defaults.Settle),
	}
}

// ParametersOf returns the parameters of a recorded run, with the timing that the harness chose for it.
func ParametersOf(m history.Manifest) Parameters {
	const unlimited = -1
	return Parameters{
		Nodes:       len(m.Nodes),
		Concurrency: m.Concurrency,
		Rate:        cmp.Or(m.RatePerSecond, unlimited),
		Operations:  m.Operations,
		Deletes:     m.Deletes,
		Quiet:       m.Quiet,
		Duration:    m.Faults,
		Recovery:    m.Recovery,
		Timeout:     m.Timeout,
		ValueSize:   m.ValueSize,
		Timeouts:    Timeouts(m.Timeouts),
		Settings:    m.Settings,
		SyncTime:    m.SyncTime,
		Age:         m.Age,
	}
}

// record is the inverse of [ParametersOf].
func (p Parameters) record(m *history.Manifest) {
	m.Nodes = cluster.Names(p.Nodes)
	m.Concurrency = p.Concurrency
	m.RatePerSecond = max(p.Rate, 0)
	m.Operations = p.Operations
	m.Deletes = p.Deletes
	m.Quiet = p.Quiet
	m.Faults = p.Duration
	m.Recovery = p.Recovery
	m.Timeout = p.Timeout
	m.ValueSize = p.ValueSize
	m.Timeouts = history.Timeouts(p.Timeouts)
	m.Settings = p.Settings
	m.SyncTime = p.SyncTime
	m.Age = p.Age
}

// WithRequest returns p with the timing that a simulated run was asked for, which leaves open what the harness chose.
func (p Parameters) WithRequest(r history.Request) Parameters {
	p.Waits = r.Waits
	p.Rate = r.Rate
	p.Quiet = r.Quiet
	p.Duration = r.Faults
	p.Timeout = r.Timeout
	p.FailFast = r.FailFast
	return p
}

// requested is the inverse of [Parameters.WithRequest].
func (p Parameters) requested() history.Request {
	return history.Request{Waits: p.Waits, Rate: p.Rate, Quiet: p.Quiet, Faults: p.Duration, Timeout: p.Timeout, FailFast: p.FailFast}
}
