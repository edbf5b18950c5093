package fromfile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// trialDefaults is the trial section of a file. Its keys are flags of the run command.
type trialDefaults struct {
	World             string   `json:"world,omitempty" jsonschema:"world that runs the nodes: sim, process, netns or docker"`
	Nodes             *int     `json:"nodes,omitempty" jsonschema:"number of nodes"`
	Concurrency       *int     `json:"concurrency,omitempty" jsonschema:"number of clients"`
	Workload          string   `json:"workload,omitempty" jsonschema:"name of the workload, or a workload file relative to this file"`
	Nemesis           string   `json:"nemesis,omitempty" jsonschema:"faults to inject, separated by commas"`
	Rate              *float64 `json:"rate,omitempty" jsonschema:"operations per second; -1 means no limit"`
	Timeout           duration `json:"timeout,omitempty" jsonschema:"timeout of one client call"`
	Interval          duration `json:"interval,omitempty" jsonschema:"mean time between faults; turns pacing off"`
	Warmup            duration `json:"warmup,omitempty" jsonschema:"length of the warm-up, the load before the first fault"`
	Quiet             duration `json:"quiet,omitempty" jsonschema:"older name for warmup"`
	Duration          duration `json:"duration,omitempty" jsonschema:"length of the fault injection phase"`
	Recovery          duration `json:"recovery,omitempty" jsonschema:"how long the load continues after the faults are healed"`
	StartTimeout      duration `json:"start-timeout,omitempty" jsonschema:"timeout for the cluster to start"`
	ReadyTimeout      duration `json:"ready-timeout,omitempty" jsonschema:"timeout for one readiness check, per node"`
	LeaderTimeout     duration `json:"leader-timeout,omitempty" jsonschema:"timeout for one leader query"`
	FailoverTimeout   duration `json:"failover-timeout,omitempty" jsonschema:"longest wait for a failover or for service between faults"`
	RecoveryTimeout   duration `json:"recovery-timeout,omitempty" jsonschema:"timeout for all nodes to serve requests again after the faults"`
	SettleTimeout     duration `json:"settle-timeout,omitempty" jsonschema:"how long to repeat the final reads without progress before missing updates count as lost"`
	MembershipTimeout duration `json:"membership-timeout,omitempty" jsonschema:"timeout for a node to join or leave"`
}

func (d *trialDefaults) validate() error {
	switch {
	case d.Nodes != nil && (*d.Nodes < 1 || *d.Nodes > cluster.MaxNodes):
		return fmt.Errorf("trial: nodes: %d is out of range (want 1 to %d)", *d.Nodes, cluster.MaxNodes)
	case d.Concurrency != nil && (*d.Concurrency < 1 || *d.Concurrency > harness.MaxConcurrency):
		return fmt.Errorf("trial: concurrency: %d is out of range (want 1 to %d)", *d.Concurrency, harness.MaxConcurrency)
	case d.Rate != nil && (*d.Rate == 0 || math.IsNaN(*d.Rate) || math.IsInf(*d.Rate, 0)):
		return fmt.Errorf("trial: rate: invalid value %v (want operations per second, or -1 for no limit)", *d.Rate)
	case d.Warmup != 0 && d.Quiet != 0:
		return errors.New("trial: quiet: cannot be combined with warmup, which is its new name; remove quiet")
	}
	return nil
}

// defaults converts the section. A relative workload file is resolved against dir.
func (d *trialDefaults) defaults(dir string) harness.Defaults {
	workload := d.Workload
	if Names(workload) && !filepath.IsAbs(workload) {
		workload = filepath.Join(dir, workload)
	}
	return harness.Defaults{
		Nodes: valueOf(d.Nodes), Concurrency: valueOf(d.Concurrency), Rate: valueOf(d.Rate), Workload: workload, Nemesis: d.Nemesis,
		Timeout: time.Duration(d.Timeout), Interval: time.Duration(d.Interval),
		Quiet: time.Duration(cmp.Or(d.Warmup, d.Quiet)), Duration: time.Duration(d.Duration), Recovery: time.Duration(d.Recovery),
		Timeouts: harness.Timeouts{
			Start: time.Duration(d.StartTimeout), Ready: time.Duration(d.ReadyTimeout), Leader: time.Duration(d.LeaderTimeout),
			Failover: time.Duration(d.FailoverTimeout), Recovery: time.Duration(d.RecoveryTimeout), Membership: time.Duration(d.MembershipTimeout),
			Settle: time.Duration(d.SettleTimeout),
		},
	}
}

func valueOf[T any](pointer *T) (value T) {
	if pointer != nil {
		value = *pointer
	}
	return value
}

// A duration is a positive length of time with a unit, such as 90s.
type duration time.Duration

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (d *duration) UnmarshalYAML(node ast.Node) error {
	return parse(node, func(source string) error {
		length, err := timespan.Parse(source)
		if err != nil || length <= 0 {
			return fmt.Errorf("invalid duration %q (want a positive number with a unit, such as 500ms, 90s, 2m or 10d)", source)
		}
		*d = duration(length)
		return nil
	})
}
