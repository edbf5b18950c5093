package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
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
	// most 500ms" (see ParseGuarantee).
	Guarantees []string `json:"guarantees,omitempty"`
	// Allow and Forbid name anomalies that are accepted, or that fail the run, whatever the other
	// fields say. Unlike Expect, they leave the rest of the claim as it is.
	Allow  []string `json:"allow,omitempty"`
	Forbid []string `json:"forbid,omitempty"`
	// Known has findings that do not fail a run, each with the reason. A key is the "finding" row of a failure, such
	// as "stale read after pause". Most seeds of a hunt avoid the events that these need.
	Known map[string]string `json:"known,omitempty"`
	// Available names the faults under which the target keeps serving. The liveness check needs it.
	Available Availability `json:"available,omitempty"`
	// POSIX promises durability on every file system that follows POSIX, and not only on ext4. A hunt then
	// fails, instead of warning, if a violation needs a file name that was not synced to be lost.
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

// Admits reports whether the target admits to the anomaly by its name.
func (c Claim) Admits(anomaly string) bool { return slices.Contains(c.Expect, anomaly) }

// Linearizable reports whether the target claims to be.
func (c Claim) Linearizable() bool {
	return len(c.Expect) == 0 && (len(c.Guarantees) == 0 || slices.ContainsFunc(c.Guarantees, func(text string) bool { return spelled(text) == Linearizable }))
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

// MaxVersions bounds the versions by which a claim allows reads to be stale.
const MaxVersions = 15

// A Guarantee is one of the names above, with its bound if it has one.
type Guarantee struct {
	Name     string
	Time     time.Duration // of StaleByTime and LosesAtMost, positive; of Converges and LastWriterWins, or 0
	Versions int           // of StaleByVersions, 1 to MaxVersions
}

const (
	staleBy = "stale by at most "
	within  = Converges + " within "
)

// guaranteeForms are what ParseGuarantee reads, for people.
var guaranteeForms = append([]string{
	Linearizable, Sequential, LinearizableWrites, MonotonicReads, ReadYourWrites, MonotonicWrites, WritesFollowReads,
	staleBy + "500ms", staleBy + "2 versions", Converges, within + "2s", CounterBounds,
	LastWriterWins, LastWriterWins + " within 1s", AddWins, LinearizableWhenHealthy, LosesAtMost + " 3s",
}, Isolation...)

// timedForms are the guarantees that end with a duration, and the text before it.
var timedForms = []struct{ name, prefix string }{
	{Converges, within}, {LastWriterWins, LastWriterWins + " within "}, {LosesAtMost, LosesAtMost + " "},
}

// levelAliases are other names that Elle has for isolation levels, in the form that spelled compares.
var levelAliases = map[string]string{
	"strong serializable": StrictSerializable,
	"pl 1":                ReadUncommitted,
	"pl 2":                ReadCommitted,
	"pl 2.99":             RepeatableRead,
	"pl 3":                Serializable,
	"pl si":               SnapshotIsolation,
	"pl ss":               StrictSerializable,
}

var separators = strings.NewReplacer("-", " ", "_", " ")

// spelled returns the guarantee that text names in another spelling, or else text.
func spelled(text string) string {
	plain := separators.Replace(strings.TrimPrefix(text, ":"))
	if slices.Contains(guaranteeForms, plain) {
		return plain
	}
	return cmp.Or(levelAliases[strings.ToLower(plain)], text)
}

// ParseGuarantee reads a guarantee as a claim names it: "linearizable", "sequential",
// "linearizable writes", "monotonic reads", "read your writes", "monotonic writes",
// "writes follow reads", "stale by at most 500ms", "stale by at most 2 versions",
// "converges", "converges within 2s", "counter bounds", "last writer wins", "last writer wins within 1s",
// "add wins", "linearizable when healthy", "loses at most 3s", or a level of Isolation. A name without a bound may also be
// spelled as in Elle, such as "snapshot-isolation" or ":PL-2".
func ParseGuarantee(text string) (Guarantee, error) {
	text = spelled(text)
	for _, form := range timedForms {
		bound, timed := strings.CutPrefix(text, form.prefix)
		if !timed {
			continue
		}
		limit, err := timespan.Parse(bound)
		if err != nil || limit <= 0 {
			return Guarantee{}, fmt.Errorf("invalid guarantee %q: want a positive duration, as in %q", text, form.prefix+"2s")
		}
		return Guarantee{Name: form.name, Time: limit}, nil
	}
	bound, stale := strings.CutPrefix(text, staleBy)
	if !stale {
		if slices.Contains(guaranteeForms, text) {
			return Guarantee{Name: text}, nil
		}
		return Guarantee{}, fmt.Errorf("unknown guarantee %q (available: %s)", text, strings.Join(guaranteeForms, ", "))
	}
	if number, counted := strings.CutSuffix(strings.TrimSuffix(bound, "s"), " version"); counted {
		n, err := strconv.Atoi(number)
		if err != nil || n < 1 || n > MaxVersions {
			return Guarantee{}, fmt.Errorf("invalid guarantee %q: want 1 to %d versions, as in %q", text, MaxVersions, staleBy+"2 versions")
		}
		return Guarantee{Name: StaleByVersions, Versions: n}, nil
	}
	limit, err := timespan.Parse(bound)
	if err != nil || limit <= 0 {
		return Guarantee{}, fmt.Errorf("invalid guarantee %q: want a positive duration or number of versions, as in %q or %q", text, staleBy+"500ms", staleBy+"2 versions")
	}
	return Guarantee{Name: StaleByTime, Time: limit}, nil
}

// Validate returns an error if a guarantee is none. The names of anomalies are
// anomaly.All.
func (c Claim) Validate() error {
	for _, text := range c.Guarantees {
		if _, err := ParseGuarantee(text); err != nil {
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
	return c.Available.validate()
}
