package raft

import (
	"errors"
	"strings"
	"sync/atomic"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/workloads"
)

// A Bug is planted on purpose: Rashomon's own tests must catch each. What they
// do is in this file, but for the few lines that call it. For each it is said
// which faults make it visible to linearizable reads.
type Bug string

const (
	// AckBeforeCommit acknowledges writes, adds and increments as soon as the
	// leader has taken them, before any other node has them.
	//
	// Visible when a leader is killed, paused or cut off under load: what it
	// acknowledged alone is lost when another takes over. Even without faults,
	// a read right after the acknowledgement can come before the commit.
	AckBeforeCommit Bug = "ack-before-commit"

	// noFsync does not wait until entries of the log are durable. Term and vote are.
	//
	// Visible when all nodes, or a majority, lose power at one time: an entry survives as
	// long as one living node that can win the election has it. A mere SIGKILL leaves what
	// was written.
	noFsync Bug = "no-fsync"

	// staleFollower lets a follower that has lost its leader answer reads from
	// its own state, so as to be more available.
	//
	// Visible in any partition that cuts a minority off, for as long as it
	// lasts, to clients of the minority's nodes.
	staleFollower Bug = "stale-follower"

	// blindCAS swaps without looking at what is there.
	//
	// Visible without faults, once two clients compare-and-set one key.
	blindCAS Bug = "blind-cas"

	// shortSnapshot leaves the last command out of each snapshot.
	//
	// Visible when a node leads that has restored a snapshot: after all nodes
	// were killed and restarted, or when one that was killed or cut off for
	// more than fifty writes has been sent the leader's, and then leads. A register
	// that is written again after the snapshot hides the loss, so use sets, or
	// many keys that are written seldom.
	shortSnapshot Bug = "short-snapshot"

	// DoubleApply retries: a leader that waits longer than retryCommit for a
	// commit proposes the command again, and answers what the last attempt
	// answers. Nothing recognises the copy, so both are applied.
	//
	// Visible whenever commits take long, as under delay, pauses, partitions, or
	// just load: a compare-and-set that has swapped finds its own new value on
	// the second attempt, and says that it failed. (Writes hardly show it: all
	// copies are proposed while the write goes on, so whatever comes between
	// them is concurrent with it. Adds do not show it at all;
	// a counter counts every copy.)
	DoubleApply Bug = "double-apply"

	// earlyReads answers what a transaction reads from what the leader holds before the
	// transaction is in the log.
	//
	// Visible without faults, once two clients' transactions change what the other reads: as lost
	// updates and write skew.
	earlyReads Bug = "early-reads"

	// KeepTail lets a follower keep what conflicts with its leader's log, and append the
	// leader's later entries to that.
	//
	// Visible in the nodes' logs once a leader was cut off, or killed, under load; to
	// clients only when such a node leads.
	KeepTail Bug = "keep-tail"

	// Rewrite has a leader replace the last command in its log by the one before, now and
	// then, when others have it already.
	//
	// Visible in the nodes' logs without faults; to clients only when that node has been
	// restarted, or has brought another up to date.
	Rewrite Bug = "rewrite"

	// Boast lets each candidate claim the longest log that there can be, so that it gets votes
	// of nodes with longer ones.
	//
	// Visible in the nodes' logs when leaders are lost under load; to clients only if the new
	// leader lacks something that was acknowledged, and nobody overwrites that.
	Boast Bug = "boast"

	// bootstrap has each node that joins found a cluster of its own first, and lead it, as a Consul
	// server does that is told to bootstrap where there is a cluster already.
	//
	// Visible when a node joins: in the nodes' logs at once, as two lead one term; and to
	// clients if the new node agrees with itself that it has joined.
	bootstrap Bug = "bootstrap"
)

// bugs lists them all.
var bugs = append([]Bug{AckBeforeCommit, noFsync, staleFollower, blindCAS, shortSnapshot, DoubleApply, earlyReads, KeepTail, Rewrite, Boast, bootstrap, lossyStop, lossyTransfer}, kvBugs...)

// plant gives the disk those bugs that are of the log alone. What it returns is to be told
// of the member that uses the disk.
func plant(bug Bug, disk *consensus.Disk) (joined func(*consensus.Member)) {
	switch bug {
	case KeepTail:
		disk.Log = stubbornLog{disk.Log}
	case Rewrite:
		log := &rewrittenLog{LogStore: disk.Log}
		disk.Log = log
		return log.member.Store
	case Boast:
		disk.Boast = true
	case noFsync:
		disk.Lazy = true
	case bootstrap:
		disk.Bootstraps = true
	}
	return func(*consensus.Member) {}
}

func (s *server) ackBeforeCommit(command []byte) string {
	future := s.raft.Apply(command, enqueueTimeout)
	switch verb, _, _ := strings.Cut(string(command), " "); verb {
	case "set", "add", "increment", "enqueue":
		return "ok"
	}
	return await(future) // what it does is not known before
}

const (
	retryCommit = 10 * time.Millisecond
	maxAttempts = 5
)

func (s *server) doubleApply(command []byte) string {
	for attempt := 1; ; attempt++ {
		future := s.raft.Apply(command, enqueueTimeout)
		done := make(chan string, 1)
		go func() { done <- await(future) }()
		if attempt == maxAttempts {
			return <-done
		}
		select {
		case reply := <-done:
			return reply
		case <-time.After(retryCommit):
		}
	}
}

func (s *server) readEarly(request []string, command []byte) string {
	early := s.store.foresee(request)
	reply := await(s.raft.Apply(command, enqueueTimeout))
	if request[0] == "txn" && !strings.HasPrefix(reply, "failed") && !strings.HasPrefix(reply, "refused") {
		return early
	}
	return reply
}

// A blindState is a state with BlindCAS. It implements line.Swapper.
type blindState struct{ state }

func (s blindState) CompareAndSet(key string, _, new int64) (*workloads.Mismatch, error) {
	return nil, s.Set(key, new)
}

// A stubbornLog is a log with KeepTail. It implements hraft.LogStore.
type stubbornLog struct{ hraft.LogStore }

func (l stubbornLog) DeleteRange(from, to uint64) error {
	if last, err := l.LastIndex(); err != nil || to >= last {
		return err
	}
	return l.LogStore.DeleteRange(from, to)
}

func (l stubbornLog) StoreLog(entry *hraft.Log) error { return l.StoreLogs([]*hraft.Log{entry}) }

func (l stubbornLog) StoreLogs(entries []*hraft.Log) error {
	last, err := l.LastIndex()
	for err == nil && len(entries) > 0 && entries[0].Index <= last {
		entries = entries[1:]
	}
	if err != nil || len(entries) == 0 {
		return err
	}
	return l.LogStore.StoreLogs(entries)
}

// rewriteEvery is how many entries a leader leaves alone with Rewrite.
const rewriteEvery = 10

// A rewrittenLog is a log with Rewrite. It implements hraft.LogStore.
type rewrittenLog struct {
	hraft.LogStore
	member atomic.Pointer[consensus.Member] // nil until it has joined
}

func (l *rewrittenLog) StoreLog(entry *hraft.Log) error { return l.StoreLogs([]*hraft.Log{entry}) }

func (l *rewrittenLog) StoreLogs(entries []*hraft.Log) error {
	member := l.member.Load()
	if index := entries[0].Index; index%rewriteEvery == 0 && member != nil && member.State() == hraft.Leader {
		var last, before hraft.Log
		if err := errors.Join(l.GetLog(index-1, &last), l.GetLog(index-2, &before)); err != nil {
			return err
		}
		if last.Term == entries[0].Term && last.Type == hraft.LogCommand && before.Type == hraft.LogCommand {
			last.Data = before.Data
			if err := l.LogStore.StoreLog(&last); err != nil {
				return err
			}
		}
	}
	return l.LogStore.StoreLogs(entries)
}
