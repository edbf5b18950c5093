package guests

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// A script has guests, and keeps what they issue.
type script struct {
	*Guests
	now time.Duration
	err error // of every operation

	mu     sync.Mutex
	issued []string
}

func newScript(c Config) *script {
	s := &script{}
	c.Now = func() time.Duration { return s.now }
	c.Do = func(_ context.Context, node cluster.Node, o history.Operation) (history.Value, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.issued = append(s.issued, fmt.Sprint(o.Kind, " ", o.Key, " at ", node))
		return history.Value{}, s.err
	}
	if c.Spares == nil {
		c.Spares = func(string) bool { return false }
	}
	s.Guests = New(c)
	return s
}

func (s *script) update(kind history.Kind, keys ...string) {
	for _, key := range keys {
		s.now++
		s.Observe(&history.Operation{Kind: kind, Key: key, Outcome: history.OK, Complete: s.now})
	}
	s.now++
}

// give returns the operations of a cue, sorted.
func (s *script) give(t *testing.T, c cue.Cue, node cluster.Node) []string {
	s.issued = nil
	s.Follow(t.Context(), c.At(node))
	s.Wait()
	return slices.Sorted(slices.Values(s.issued))
}

func (s *script) expect(t *testing.T, c cue.Cue, node cluster.Node, want ...string) {
	t.Helper()
	if got := s.give(t, c, node); !slices.Equal(got, want) {
		t.Errorf("%s: got %q, want %q", c, got, want)
	}
}

func TestOnlyKeysAtRestAreDeleted(t *testing.T) {
	s := newScript(Config{Registers: true, Deletes: true, Spares: func(key string) bool { return key == "unread" }})
	s.update(history.Write, "unread", "gone", "a", "busy", "b", "c")
	s.update(history.Delete, "gone")
	s.expect(t, cue.Away, "n3")
	s.update(history.Write, "busy", "new")
	s.expect(t, cue.Delete, "n1", "delete a at n1", "delete b at n1")
	asked := slices.Repeat([]string{"read busy at n3", "read gone at n3", "read new at n3"}, asksPerKey)
	s.expect(t, cue.Ask, "n3", slices.Sorted(slices.Values(asked))...)

	s.Deletes = false
	s.expect(t, cue.Delete, "n1")
}

func TestMissedDeletesAreReadFirst(t *testing.T) {
	s := newScript(Config{Registers: true})
	s.update(history.Write, "old")
	s.expect(t, cue.Away, "n3")
	s.update(history.Delete, "missed")
	for i := range 2 * mostReads {
		s.update(history.Write, fmt.Sprint("k", i))
	}
	reads := s.give(t, cue.Read, "n3")
	if len(reads) != mostReads || !slices.Contains(reads, "read missed at n3") || slices.Contains(reads, "read old at n3") {
		t.Errorf("got %q, want %d reads that include the missed delete", reads, mostReads)
	}
	s.err = errors.New("timeout")
	if reads := s.give(t, cue.Read, "n3"); len(reads) > parallel {
		t.Errorf("a node that does not answer got %d reads", len(reads))
	}
}

func TestOtherWorkloadsAreReadWhole(t *testing.T) {
	s := newScript(Config{Deletes: true, ReadAll: func(cluster.Node) []history.Operation {
		return []history.Operation{{Kind: history.ReadAll, Key: "set"}}
	}})
	s.update(history.Add, "set")
	s.expect(t, cue.Away, "n2")
	s.expect(t, cue.Delete, "n1")
	s.expect(t, cue.Read, "n2", string(history.ReadAll)+" set at n2")
}

func TestKeysOfOtherWorkloadsAreRead(t *testing.T) {
	s := newScript(Config{Deletes: true, Keys: &capability.Keys{
		Changes: func(o *history.Operation) []capability.Change {
			return []capability.Change{{Key: o.Key + "1"}, {Key: o.Key + "2"}}
		},
		Read: func(key string) history.Operation { return history.Operation{Kind: "get", Key: key} },
	}})
	s.update(history.Transact, "x")
	s.expect(t, cue.Away, "n2")
	s.expect(t, cue.Delete, "n1")
	s.expect(t, cue.Read, "n2", "get x1 at n2", "get x2 at n2")
}

func TestAVictimWithoutClientsIsReadThroughAServer(t *testing.T) {
	s := newScript(Config{Registers: true})
	s.Observe(&history.Operation{Kind: history.Write, Key: "a", Node: "n1", Outcome: history.OK})
	s.Observe(&history.Operation{Kind: history.Write, Key: "b", Node: "n2", Outcome: history.Fail})
	s.expect(t, cue.Read, "n2", "read a at n2")
	s.expect(t, cue.Read, "n3", "read a at n1")
}

func TestAPollEndsAtTheFirstAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newScript(Config{Registers: true})
		s.update(history.Write, "old", "latest")
		pollsWithin := func(length time.Duration, err error) int {
			s.mu.Lock()
			s.issued, s.err = nil, err
			s.mu.Unlock()
			synctest.Sleep(length)
			return xslices.Count(s.issued, func(o string) bool { return o == "read latest at n2" })
		}
		refused := errors.New("no leader")
		s.err = refused
		s.Follow(t.Context(), cue.Poll.At("n2"))
		synctest.Wait()
		s.Follow(t.Context(), cue.End.At("n2"))
		if got := pollsWithin(10*pollPause, refused); got != 10 {
			t.Errorf("a node that refuses got %d reads, want 10", got)
		}
		if got := pollsWithin(10*pollPause, nil); got != 1 {
			t.Errorf("a node that answers got %d reads, want 1", got)
		}
		s.err = refused
		s.Follow(t.Context(), cue.Poll.At("n2"))
		synctest.Wait()
		if got := pollsWithin(time.Hour, refused); got != mostPolls-1 {
			t.Errorf("a node that never answers got %d further reads, want %d", got, mostPolls-1)
		}
		s.Wait()
	})
}
