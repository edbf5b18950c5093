package history

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
)

// ProbesFile is the file of a run directory that holds [Probes].
const ProbesFile = "probes.json"

// NodeState is what one node reports about its replica. Every field is optional, in every answer.
type NodeState struct {
	// Term is the node's term, epoch, view or ballot number.
	Term uint64 `json:"term,omitempty"`
	// Leader means that the node leads in Term. The two must be read atomically.
	Leader bool `json:"leader,omitempty"`
	// Applied is the index of the last log entry that the state includes.
	Applied uint64 `json:"applied,omitempty"`
	// Hash identifies the state at Applied. The two must be read atomically. A running hash of
	// the applied commands also reveals a difference that later writes have overwritten.
	Hash string `json:"hash,omitempty"`
	// Group names the node's shard. Nodes are compared only with others of their group.
	Group string `json:"group,omitempty"`

	// HasTerm, HasLeader and HasApplied say that the node has reported that field, even if it is zero. A probe that
	// sets one must do so in each answer that has the field. Without them, a zero may be either absent or real.
	HasTerm    bool `json:"has_term,omitempty"`
	HasLeader  bool `json:"has_leader,omitempty"`
	HasApplied bool `json:"has_applied,omitempty"`
}

// A Sample is one answer of a node's probe.
type Sample struct {
	// Time is when the answer arrived, since the run began.
	Time time.Duration `json:"time_ns"`
	Node string        `json:"node"`
	// Incarnation differs between two samples if the node may have restarted between them.
	Incarnation int `json:"incarnation,omitempty"`
	NodeState
}

// MaxSamples bounds the samples of a run. At the limit, the harness drops every other sample
// and halves the sampling rate.
const MaxSamples = 50_000

// Probes is what the nodes reported about themselves during a trial.
type Probes struct {
	// Probed means that the target has a probe, whether or not it answered.
	Probed bool `json:"probed,omitempty"`
	// DurableTerm means that the target promises that a reported term survives a restart.
	DurableTerm bool `json:"durable_term,omitempty"`
	// Samples are ordered by time. A node's repeated answers are left out.
	Samples []Sample `json:"samples,omitempty"`
	// CatchUp is nil if the harness did not wait for the replicas to catch up.
	CatchUp *CatchUp `json:"catch_up,omitempty"`
	// MemberViews is nil unless replicas kept disagreeing about the members.
	MemberViews *MemberViews `json:"member_views,omitempty"`
	Assertions  []Assertion  `json:"assertions,omitempty"`
	// AssertionErrors say why Assertions may be incomplete.
	AssertionErrors []string `json:"assertion_errors,omitempty"`
}

// CatchUp is the outcome of the wait for all members to catch up, after the final operations.
type CatchUp struct {
	// Time is when the wait ended, since the run began.
	Time time.Duration `json:"time_ns"`
	// FromLog means that the indices are those of stored entries, read from the nodes'
	// replicated logs because no probe reports applied ones.
	FromLog bool `json:"from_log,omitempty"`
	// Down lists the members that were not running.
	Down []string `json:"down,omitempty"`
	// Behind lists the running members that had not caught up.
	Behind []Lag `json:"behind,omitempty"`
}

// A Lag describes a member that did not catch up.
type Lag struct {
	Node string `json:"node"`
	// Index is how far the node got, and Goal how far the node Ahead was. Both are zero if
	// the nodes report only hashes, and those differ.
	Index uint64 `json:"index,omitempty"`
	Goal  uint64 `json:"goal,omitempty"`
	Ahead string `json:"ahead,omitempty"`
	// Stalled is how long the node had made no progress.
	Stalled time.Duration `json:"stalled_ns"`
	// TimedOut means that Stalled reached the recovery timeout. Otherwise the harness
	// stopped waiting for another reason, and the node might still have caught up.
	TimedOut bool `json:"timed_out,omitempty"`
	// Error is the last error of a node whose state is unknown.
	Error string `json:"error,omitempty"`
}

// MemberViews are the differing member lists of replicas that had caught up after healing.
type MemberViews struct {
	// Time is when they were read, since the run began, and Waited how long they had differed.
	Time   time.Duration `json:"time_ns"`
	Waited time.Duration `json:"waited_ns"`
	Views  []MemberView  `json:"views"`
}

// A MemberView is the sorted list of members according to one node.
type MemberView struct {
	Node    string   `json:"node"`
	Members []string `json:"members"`
}

// AssertionKind is [Always] or [Sometimes].
type AssertionKind string

// The kinds of assertions.
const (
	Always    AssertionKind = "always"    // must hold each time it is evaluated
	Sometimes AssertionKind = "sometimes" // should hold at least once
)

// An Assertion sums up the log lines of one assertion, over all nodes.
type Assertion struct {
	Kind AssertionKind `json:"kind"`
	Name string        `json:"name"`
	// Held and Failed count the lines that report it as true and as false.
	Held   int `json:"held"`
	Failed int `json:"failed"`
	// Node and Details are from the first line found that reports an Always as false.
	Node    string `json:"node,omitempty"`
	Details string `json:"details,omitempty"`
	// OtherNodes have reported it as false too.
	OtherNodes []string `json:"other_nodes,omitempty"`
	// Location is the file and line, or else the function, of an assertion of an Antithesis SDK, and empty for others.
	Location string `json:"location,omitempty"`
	// Unlocated marks an assertion of an Antithesis SDK that gave no Location.
	Unlocated bool `json:"unlocated,omitempty"`
}

// readProbes reads the ProbesFile of a run directory, if there is one. A file without a version
// has version 1.
func readProbes(dir string) (probes *Probes, err error) {
	if err := fileversion.CheckFile(filepath.Join(dir, ProbesFile)); err != nil {
		return nil, err
	}
	err = readFile(dir, ProbesFile, func(f *os.File) error { return describeJSONError(json.NewDecoder(f).Decode(&probes)) })
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return probes, err
}
