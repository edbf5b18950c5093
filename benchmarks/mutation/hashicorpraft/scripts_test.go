package hashicorpraft

import (
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
)

// The comments in each script describe what the mutant does.
func TestScripts(t *testing.T) {
	mutant.RunScripts(t, Library, map[string]mutant.Script{
		"hashicorp-ack-before-store":           script("abc", ackBeforeStore),
		"hashicorp-unpersisted-vote":           script("abc", unpersistedVote),
		"hashicorp-unpersisted-term":           script("abc", unpersistedTerm),
		"hashicorp-vote-ignores-index":         script("abc", voteIgnoresIndex),
		"hashicorp-vote-ignores-term":          script("abc", voteIgnoresTerm),
		"hashicorp-half-is-quorum":             script("abcd", halfIsQuorum),
		"hashicorp-figure-8":                   script("abc", figure8),
		"hashicorp-truncate-on-stale-append":   script("abc", truncateOnStaleAppend),
		"hashicorp-no-previous-term-check":     script("abc", noPreviousTermCheck),
		"hashicorp-append-from-old-term":       script("abc", appendFromOldTerm),
		"hashicorp-commit-unmatched":           script("abc", commitUnmatched),
		"hashicorp-match-own-last-index":       script("abc", matchOwnLastIndex),
		"hashicorp-stuck-after-snapshot":       script("abc", stuckAfterSnapshot),
		"hashicorp-snapshot-index-ahead":       script("abc", writeDuringSnapshot),
		"hashicorp-compact-beyond-snapshot":    script("abc", writeDuringSnapshot),
		"hashicorp-overlapping-changes":        script("abc", overlappingChanges),
		"hashicorp-change-before-own-commit":   script("abcd", changeBeforeOwnCommit),
		"hashicorp-config-survives-truncation": script("abc", configSurvivesTruncation),
		"hashicorp-snapshot-config-ignored":    script("abc", snapshotConfigIgnored),
		"hashicorp-config-lost-on-restart":     script("abc", configLostOnRestart),
	})
}

func ackBeforeStore(c *cluster) error {
	c.partition("ab")
	c.nodes["b"].stalled.Store(true)
	c.write("a", "x") // acknowledged, although only a has stored it
	c.partition()
	c.restart("b")
	return c.finish("bc")
}

func unpersistedVote(c *cluster) error {
	c.campaign("a", "b")
	c.restart("b")
	c.campaign("c", "b") // b votes again, so a and c lead the same term
	c.partition("ab")
	c.write("a", "x")
	c.partition("bc")
	c.write("c", "y")
	return c.finish("abc")
}

func unpersistedTerm(c *cluster) error {
	c.campaign("c", "b")
	c.restart("b")
	c.partition("ab")
	c.write("a", "x") // b is back in a's term, and accepts x
	return c.finish("bc")
}

func voteIgnoresIndex(c *cluster) error {
	c.partition("ab")
	c.write("a", "x")
	c.elect("c", "b") // c wins without x
	return c.finish("bc")
}

// replaceLeader leaves a isolated with uncommitted commands, while b leads and commits "new".
func replaceLeader(c *cluster, uncommitted ...string) {
	c.partition()
	c.write("a", uncommitted...)
	c.elect("b", "c")
	c.partition("bc")
	c.write("b", "new")
}

func voteIgnoresTerm(c *cluster) error {
	replaceLeader(c, "x", "y", "z")
	c.elect("a", "c") // a wins with a longer but older log
	return c.finish("ac")
}

func halfIsQuorum(c *cluster) error {
	c.elect("c", "d")
	c.partition("ab", "cd")
	c.write("a", "x")
	c.write("c", "y")
	return c.finish("abcd")
}

func figure8(c *cluster) error {
	c.partition()
	c.write("a", "x", "y", "z")
	last := c.nodes["a"].raft.LastIndex()
	c.elect("c", "b") // c alone has an entry of a later term at x's index
	c.elect("a", "b")
	b := c.nodes["b"].raft
	// b receives x, y and z, but no entry of a's new term. It applies x.
	c.partitionDropping(func(string, *raft.AppendEntriesRequest) bool { return b.LastIndex() >= last }, "ab")
	c.elect("c", "b") // c overwrites x
	return c.finish("bc")
}

func truncateOnStaleAppend(c *cluster) error {
	var delayed atomic.Pointer[raft.AppendEntriesRequest]
	c.partitionDropping(func(_ string, request *raft.AppendEntriesRequest) bool {
		return len(request.Entries) > 0 && delayed.CompareAndSwap(nil, request)
	}, "ab")
	c.write("a", "x", "y")
	c.partition()
	_, err := c.nodes["b"].receive(delayed.Load(), nil) // the first attempt to send x removes y
	c.must(err)
	return c.finish("bc")
}

func noPreviousTermCheck(c *cluster) error {
	replaceLeader(c, "x")
	c.elect("c", "b") // c searches backwards for a match, and a accepts entries after x
	return c.finish("abc")
}

func appendFromOldTerm(c *cluster) error {
	replaceLeader(c, "x")
	return c.finish("ac") // c replaces "new" with x
}

func commitUnmatched(c *cluster) error {
	replaceLeader(c, "x")
	c.partitionDropping(func(to string, request *raft.AppendEntriesRequest) bool {
		return to == "a" && request.PrevLogEntry > 0
	}, "abc")
	for range timeout / 5 / stepTime { // a receives a heartbeat, and applies x
		c.settle()
	}
	return c.finish("abc")
}

func matchOwnLastIndex(c *cluster) error {
	c.partitionDropping(func(_ string, request *raft.AppendEntriesRequest) bool {
		return len(request.Entries) > 0 && string(request.Entries[0].Data) == "y"
	}, "ab")
	c.write("a", "x", "y") // the reply for x commits y
	return c.finish("bc")
}

func stuckAfterSnapshot(c *cluster) error {
	c.partition("ab")
	c.write("a", "x", "y", "z")
	c.snapshot("a")
	return c.finish("ac") // c installs the snapshot over and over
}

func writeDuringSnapshot(c *cluster) error {
	c.write("a", "w")
	c.snapshot("a", "x", "y", "z")
	c.restart("a") // x is neither in the snapshot nor replayed from the log
	if _, harm := c.observed(); harm != nil {
		return harm
	}
	c.elect("a", "b")
	return c.finish("ab")
}

func overlappingChanges(c *cluster) error {
	c.partition()
	c.remove("a", "b")
	c.remove("a", "c")
	c.write("a", "x") // a is its own quorum
	return c.finish("bc")
}

func changeBeforeOwnCommit(c *cluster) error {
	c.partition()
	c.remove("a", "d") // only a knows the configuration abc
	c.elect("b", "cd")
	c.partition("bd")
	c.remove("b", "a") // b and d are a quorum of bcd
	c.write("b", "x")
	c.elect("a", "c") // a and c are a quorum of abc
	return c.finish("ac")
}

func configSurvivesTruncation(c *cluster) error {
	c.partition()
	c.remove("a", "c")
	c.elect("b", "c")
	c.partition("abc") // a truncates the removal, but still excludes c
	return c.finish("ac")
}

func snapshotConfigIgnored(c *cluster) error {
	c.partition("abd")
	c.add("a", "d")
	c.remove("a", "b")
	c.write("a", "x", "y")
	c.snapshot("a")
	c.partition("acd") // c installs the snapshot, but still does not know d
	return c.finish("cd")
}

func configLostOnRestart(c *cluster) error {
	c.partition("abcd")
	c.add("a", "d")
	c.remove("a", "b")
	c.restart("c") // c forgets d
	return c.finish("cd")
}

// The library keeps uncommitted entries below an installed snapshot, and replicates them once the
// node leads. The benchmark's baseline fixes that.
func TestLibraryReplicatesStaleEntries(t *testing.T) {
	harm := script("abcde", func(c *cluster) error {
		c.partition()
		c.write("a", "x", "y", "z")
		c.elect("b", "cd")
		c.partition("bcd")
		c.write("b", "1", "2", "3", "4", "5")
		c.snapshot("b")
		c.setTrailingLogs("a", 100)
		c.partition("abcd") // a installs the snapshot, but keeps x, y and z
		c.write("b", "6")
		c.elect("a", "cd")
		c.partition("acde") // e receives x as committed
		_, harm := c.observed()
		return harm
	})(t)
	if fixed := !mutant.Active(""); (harm == nil) != fixed {
		t.Errorf("harm: %v; want harm only without the fix", harm)
	}
	t.Log(harm)
}
