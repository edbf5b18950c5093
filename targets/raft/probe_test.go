package raft

import "testing"

func TestProbeThroughSnapshot(t *testing.T) {
	for bug, wantSame := range map[Bug]bool{"": true, shortSnapshot: false} {
		s := newStore(bug)
		s.applyAll("set k 1", "enqueue q 2", "acquire l 3", "add 4")
		applied, hash := s.probe()
		if restoredApplied, restoredHash := throughSnapshot(t, s).probe(); restoredApplied != applied || (restoredHash == hash) != wantSame {
			t.Errorf("bug %q: %d %x became %d %x", bug, applied, hash, restoredApplied, restoredHash)
		}
	}
}

func TestProbeRemembersOverwrittenValues(t *testing.T) {
	a, b := newStore(""), newStore("")
	a.applyAll("set k 1", "set k 3")
	b.applyAll("set k 2", "set k 3")
	_, first := a.probe()
	if _, second := b.probe(); first == second {
		t.Errorf("both hashes are %x", first)
	}
}
