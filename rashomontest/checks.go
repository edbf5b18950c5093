package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/workloads"
)

// A Probe reads the state of one replica. The test fails if two replicas have different hashes at one applied index, if two
// lead in one term, if a term decreases, or if a replica does not catch up. See [harness.Probe].
type Probe struct {
	// Read returns the state of the node at an address, without asking other nodes. It may leave any field zero, in any
	// answer. It is not called for dependencies.
	Read func(ctx context.Context, address string) (NodeState, error)
	// Interval is the time between samples. The default is 500 ms.
	Interval time.Duration
	// DurableTerm promises that no term decreases over a restart, even if the node neither led nor acknowledged an update in it.
	DurableTerm bool
	// MaxLag is how many entries a replica of an idle cluster may stay behind.
	MaxLag uint64
}

// NodeState is what a [Probe] reports about one node.
type NodeState = harness.NodeState

// useChecks gives the target the system's settings, log patterns and probe.
func (s System) useChecks(target *harness.Target) (err error) {
	for _, name := range slices.Sorted(maps.Keys(s.Settings)) {
		target.Settings = append(target.Settings, harness.Setting{Name: name, Values: s.Settings[name]})
	}
	if _, err := target.ResolveSettings(nil); err != nil {
		return fmt.Errorf("invalid System.Settings: %w", err)
	}
	described := s.Containers != nil || slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Containers != nil && !r.Dependency })
	if len(s.Settings) > 0 && (s.Compose != nil || described) {
		return errors.New("System.Settings do not apply to Compose or Containers")
	}
	if target.IgnoreLogs, err = compile("IgnoreLogs", s.IgnoreLogs); err != nil {
		return err
	}
	if target.LogPatterns, err = compile("LogPatterns", s.LogPatterns); err != nil {
		return err
	}
	if err := s.useLogLines(target); err != nil {
		return err
	}
	p := s.Probe
	if p.Read == nil && (p.Interval != 0 || p.DurableTerm || p.MaxLag != 0) {
		return errors.New("System.Probe needs Read")
	} else if p.Read != nil {
		read := func(ctx context.Context, c cluster.Cluster, node cluster.Node) (NodeState, error) {
			return p.Read(ctx, c.Address(node))
		}
		target.Probe = harness.Probe{Read: read, Interval: p.Interval, DurableTerm: p.DurableTerm, MaxLag: p.MaxLag}
	}
	return nil
}

// useLogLines gives the target the log lines that mark events.
func (s System) useLogLines(target *harness.Target) (err error) {
	if target.Moments, err = compile("Moments", s.Moments); err != nil {
		return err
	}
	if s.Elected != "" {
		if target.Elected, err = regexp.Compile(s.Elected); err != nil {
			return fmt.Errorf("invalid System.Elected: %w", err)
		}
	}
	if len(s.Sometimes) > 0 {
		target.Sometimes = map[string]*regexp.Regexp{}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Sometimes)) {
		if target.Sometimes[name], err = regexp.Compile(s.Sometimes[name]); err != nil {
			return fmt.Errorf("invalid System.Sometimes[%q]: %w", name, err)
		}
	}
	return nil
}

func compile(field string, sources []string) (patterns []*regexp.Regexp, _ error) {
	for _, source := range sources {
		pattern, err := regexp.Compile(source)
		if err != nil {
			return nil, fmt.Errorf("invalid System.%s: %w", field, err)
		}
		patterns = append(patterns, pattern)
	}
	return patterns, nil
}

func (s System) claim() (history.Claim, error) {
	allow, err := catalog.ResolveAnomalies(s.Allow, workloads.Register{}) // the built-in workloads share their anomalies
	forbid, invalid := catalog.ResolveAnomalies(s.Forbid, workloads.Register{})
	if err = cmp.Or(err, invalid); err != nil {
		return history.Claim{}, err
	}
	claim := history.Claim{
		Guarantees: s.Guarantees, Allow: allow, Forbid: forbid, Known: s.Known, Workloads: s.Claims,
		Available: history.Availability(s.Available),
		Survives:  history.Survival(s.Survives),
	}
	return policy.Respell(claim, nil), claims.Validate(claim)
}
