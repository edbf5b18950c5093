package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A Claim is what a target promises, in its own words and in ours.
//
// Without Expect and Guarantees it is linearizability. Expect takes something from
// that, and Guarantees say what holds all the same. Guarantees without Expect are the
// whole promise: whatever they allow is admitted.
type Claim struct {
	// CAP is "CP" or "AP": what the target gives up when it is partitioned.
	CAP string `json:"cap"`
	// Expect names the anomalies that the target admits to, such as "stale
	// read" and "lost commit" (anomaly.All).
	Expect []string `json:"expect,omitempty"`
	// Guarantees are promises by name, such as "monotonic reads" and "stale by at
	// most 500ms" (see docs/reference/guarantees.md).
	Guarantees []string `json:"guarantees,omitempty"`
	// Allow and Forbid name anomalies that are accepted, or that fail the run, whatever the other
	// fields say. Unlike Expect, they leave the rest of the claim as it is.
	Allow  []string `json:"allow,omitempty"`
	Forbid []string `json:"forbid,omitempty"`
	// Known has findings that do not fail a run, each with the reason. A key is the "finding" row of a failure, such
	// as "stale read after pause". Most seeds of a hunt avoid the events that these need.
	Known map[string]string `json:"known,omitempty"`
	// Available names the faults under which the target keeps serving. The default is WithMajority,
	// unless the target has NoFailover.
	Available Availability `json:"available,omitempty"`
	// Survives says what the data survives, if that is less than a power loss of all nodes.
	Survives Survival `json:"survives,omitempty"`
	// POSIX means the same as [SurvivesPowerLoss], which is the default.
	POSIX bool `json:"posix,omitempty"`
	// Workloads has claims that replace this one for some workloads, by name. A run records only the claim
	// that applies to it.
	Workloads map[string]WorkloadClaim `json:"workloads,omitempty"`
}

// A WorkloadClaim replaces the fields of the same names in a Claim, for one workload. The zero value is
// linearizability. Available is inherited if it is empty.
type WorkloadClaim struct {
	Expect     []string     `json:"expect,omitempty"`
	Guarantees []string     `json:"guarantees,omitempty"`
	Allow      []string     `json:"allow,omitempty"`
	Forbid     []string     `json:"forbid,omitempty"`
	Available  Availability `json:"available,omitempty"`
}

// For returns the claim that applies to a workload.
func (c Claim) For(workload string) Claim {
	if own, found := c.Workloads[workload]; found {
		c.Expect, c.Guarantees = own.Expect, own.Guarantees
		c.Allow, c.Forbid = own.Allow, own.Forbid
		c.Available = cmp.Or(own.Available, c.Available)
	}
	c.Workloads = nil
	return c
}

// Linearizable reports whether the target claims to be.
func (c Claim) Linearizable() bool {
	weaker, strict := false, false
	for _, text := range c.Guarantees {
		g, _ := guarantee.Parse(text)
		weaker, strict = weaker || g.Allows != guarantee.Unaffected, strict || g.Allows == guarantee.Nothing
	}
	return len(c.Expect) == 0 && (strict || !weaker)
}

// The names of guarantees. docs/reference/guarantees.md says what each means.
const (
	Linearizable       = "linearizable"
	Sequential         = "sequential"
	LinearizableWrites = "linearizable writes"
	MonotonicReads     = "monotonic reads"
	ReadYourWrites     = "read your writes"
	MonotonicWrites    = "monotonic writes"
	WritesFollowReads  = "writes follow reads"
	StaleByTime        = "stale by at most a time"
	StaleByVersions    = "stale by at most some versions"
	Converges          = "converges"
	CounterBounds      = "counter bounds"
)

// The guarantees of systems that may lose or reorder updates.
const (
	LastWriterWins          = "last writer wins"
	AddWins                 = "add wins"
	LinearizableWhenHealthy = "linearizable when healthy"
	// LosesAtMost is followed by a duration in a claim, as in "loses at most 3s".
	LosesAtMost = "loses at most"
)

// UnavailableForAtMost is followed by a duration in a claim, as in "unavailable for at most 10s". It limits outages, and
// allows no anomalies.
const UnavailableForAtMost = "unavailable for at most"

// The levels of isolation of transactions, which are guarantees, too. docs/reference/workloads.md#transactions
// says what each means.
const (
	ReadUncommitted           = "read uncommitted"
	ReadCommitted             = "read committed"
	MonotonicAtomicView       = "monotonic atomic view"
	ReadAtomic                = "read atomic"
	Causal                    = "causal"
	SnapshotIsolation         = "snapshot isolation"
	StrongSessionSnapshot     = "strong session snapshot isolation"
	StrongSnapshot            = "strong snapshot isolation"
	RepeatableRead            = "repeatable read"
	Serializable              = "serializable"
	StrongSessionSerializable = "strong session serializable"
	StrictSerializable        = "strict serializable"
)

// Isolation has all levels, each after those that it implies.
var Isolation = []string{
	ReadUncommitted, ReadCommitted, MonotonicAtomicView, ReadAtomic, Causal, SnapshotIsolation, StrongSessionSnapshot, StrongSnapshot,
	RepeatableRead, Serializable, StrongSessionSerializable, StrictSerializable,
}

// maxClaimEntries bounds each list of a claim. Every guarantee is checked by itself.
const maxClaimEntries = 200

// Validate returns an error if a guarantee is none. The names of anomalies are
// anomaly.All.
func (c Claim) Validate() error {
	if max(len(c.Guarantees), len(c.Expect), len(c.Allow), len(c.Forbid)) > maxClaimEntries {
		return fmt.Errorf("a list of the claim has more than %d entries; remove the repeated ones", maxClaimEntries)
	}
	for _, text := range c.Guarantees {
		if _, err := guarantee.Parse(text); err != nil {
			return err
		}
	}
	for _, name := range c.Allow {
		if slices.Contains(c.Forbid, name) {
			return fmt.Errorf("the anomaly %q is both allowed and forbidden; choose one", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Workloads)) {
		if err := c.For(name).Validate(); err != nil {
			return fmt.Errorf("the claim for the %s workload: %w", name, err)
		}
	}
	return cmp.Or(c.Available.validate(), c.validateSurvival())
}
