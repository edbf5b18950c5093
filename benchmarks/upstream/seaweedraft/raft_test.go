package seaweedraft

import (
	"bytes"
	"os"
	"runtime/trace"
	"slices"
	"testing"

	"github.com/seaweedfs/raft"
)

// TestReplacingEntryDamagesEarlierEntries shows that a follower loses acknowledged entries when a new leader
// replaces a later one. Log.appendEntries computes the file offsets within a batch without each entry's
// 9-byte header, so Log.truncate cuts the file inside an earlier entry. The size of the entries decides what
// the next start makes of that: it discards the rest of the log, or it loads a log with a hole.
func TestReplacingEntryDamagesEarlierEntries(t *testing.T) {
	run := func(t *testing.T, replaceFrom uint64, nop bool) []uint64 {
		n := startNode(t, t.TempDir())
		n.mustAppend(request{term: 1, first: 1, last: 5, nop: nop})
		n.mustAppend(request{term: 2, prevTerm: 1, first: replaceFrom, last: 20, nop: nop})
		requireCorrect(t, "log before the restart", n.logIndexes(), span(1, 20))
		n.Stop()
		return startNode(t, n.Path()).logIndexes()
	}
	t.Run("short entries leave a prefix", func(t *testing.T) {
		requireBug(t, "log after the restart", run(t, 5, true), span(1, 2))
	})
	t.Run("longer entries leave a hole", func(t *testing.T) {
		requireBug(t, "log after the restart", run(t, 5, false), slices.Concat(span(1, 3), span(5, 20)))
	})
	t.Run("control", func(t *testing.T) {
		requireCorrect(t, "log after the restart", run(t, 6, false), span(1, 20))
	})
}

// TestEntriesAfterTornTailAreLost shows that a follower loses the entries that it acknowledges after it has
// recovered from a partial write. Log.open truncates the partial entry but leaves the file offset at the old
// end, so the next write leaves a gap of zeros. The next start discards everything from that gap on.
func TestEntriesAfterTornTailAreLost(t *testing.T) {
	run := func(t *testing.T, cutBytes int64) []uint64 {
		n := startNode(t, t.TempDir())
		n.mustAppend(request{term: 1, first: 1, last: 5})
		n.Stop()
		info, err := os.Stat(n.LogPath())
		must(t, err)
		must(t, os.Truncate(n.LogPath(), info.Size()-cutBytes))

		n = startNode(t, n.Path())
		n.mustAppend(request{term: 1, prevTerm: 1, first: uint64(len(n.LogEntries())) + 1, last: 10})
		requireCorrect(t, "log before the second restart", n.logIndexes(), span(1, 10))
		n.Stop()
		return startNode(t, n.Path()).logIndexes()
	}
	t.Run("entry 5 is torn", func(t *testing.T) {
		requireBug(t, "log after the second restart", run(t, 4), span(1, 4))
	})
	t.Run("control", func(t *testing.T) {
		requireCorrect(t, "log after the second restart", run(t, 0), span(1, 10))
	})
}

// TestDelayedAppendErasesAcknowledgedEntries shows that a follower truncates its log after the PrevLogIndex
// of a request even if no entry conflicts. A request that arrives after its retry therefore erases entries
// that the leader may have committed on the strength of this follower's acknowledgment.
func TestDelayedAppendErasesAcknowledgedEntries(t *testing.T) {
	older := request{term: 1, prevTerm: 1, first: 2, last: 3}
	newer := request{term: 1, prevTerm: 1, first: 2, last: 5}
	run := func(t *testing.T, first, second request) []uint64 {
		n := startNode(t, t.TempDir())
		n.mustAppend(request{term: 1, first: 1, last: 1})
		n.mustAppend(first)
		n.mustAppend(second)
		return n.logIndexes()
	}
	t.Run("older request arrives last", func(t *testing.T) {
		requireBug(t, "log", run(t, newer, older), span(1, 3))
	})
	t.Run("control", func(t *testing.T) {
		requireCorrect(t, "log", run(t, older, newer), span(1, 5))
	})
}

// TestStaleSnapshotRollsBackStateMachine shows that a follower skips committed commands after a delayed
// snapshot. It refuses a snapshot only if its log holds the snapshot's last entry, so it accepts one that is
// older than the start of its log. That rolls back the state machine but not the commit index, and the
// follower never applies the commands in between again.
func TestStaleSnapshotRollsBackStateMachine(t *testing.T) {
	run := func(t *testing.T, first, second uint64) []uint64 {
		n := startNode(t, t.TempDir())
		n.offerSnapshot(first)
		n.offerSnapshot(second)
		n.mustAppend(request{term: 1, prevTerm: 1, first: 11, last: 12, commit: 12})
		if got := n.CommitIndex(); got != 12 {
			t.Fatalf("the commit index is %d, want 12", got)
		}
		return n.machine.applied
	}
	t.Run("older snapshot arrives last", func(t *testing.T) {
		requireBug(t, "applied commands", run(t, 10, 5), slices.Concat(span(1, 5), span(11, 12)))
	})
	t.Run("control", func(t *testing.T) {
		requireCorrect(t, "applied commands", run(t, 5, 10), span(1, 12))
	})
}

// TestSingleNodeCommitsWithoutSync shows that a leader without peers acknowledges a command that a power loss
// can erase. A leader syncs its log only when it handles a follower's response, and without peers it commits
// directly after the write. The control shows that the test detects the sync of a follower.
func TestSingleNodeCommitsWithoutSync(t *testing.T) {
	t.Run("leader without peers", func(t *testing.T) {
		n := startNode(t, t.TempDir())
		_, err := n.Do(&raft.DefaultJoinCommand{Name: n.Name()})
		must(t, err)
		synced := syncsFile(t, func() {
			_, err := n.Do(&record{Value: 1})
			must(t, err)
		})
		requireCorrect(t, "applied commands", n.machine.applied, span(1, 1))
		if synced {
			t.Fatal("the leader synced a file: the bug did not show; has it been fixed?")
		}
	})
	t.Run("control", func(t *testing.T) {
		n := startNode(t, t.TempDir())
		n.mustAppend(request{term: 1, first: 1, last: 1}) // a new term syncs a file other than the log
		if !syncsFile(t, func() { n.mustAppend(request{term: 1, prevTerm: 1, first: 2, last: 2}) }) {
			t.Fatal("the follower synced no file")
		}
	})
}

// syncsFile reports whether any goroutine syncs a file while write runs. An execution trace records the stack
// of each system call, and holds the names of the functions on those stacks as plain text. The caller must
// not run in parallel with other tests or under go test -trace.
func syncsFile(t *testing.T, write func()) bool {
	t.Helper()
	var recorded bytes.Buffer
	must(t, trace.Start(&recorded))
	func() {
		defer trace.Stop()
		write()
	}()
	if !bytes.Contains(recorded.Bytes(), []byte("os.(*File).Write")) {
		t.Fatal("the execution trace shows no write to a file")
	}
	return bytes.Contains(recorded.Bytes(), []byte("os.(*File).Sync"))
}
