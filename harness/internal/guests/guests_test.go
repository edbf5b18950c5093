package guests

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/episode/cue"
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
	s.expect(t, cue.Ask, "n3", "read busy at n3", "read gone at n3", "read new at n3")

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
