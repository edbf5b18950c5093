package service

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

var bothNodes = []string{"n1", "n2"}

func (s *script) expectLapses(t *testing.T, since time.Duration, want ...Scope) {
	t.Helper()
	got := xslices.Map(s.Lapses(bothNodes, since), func(l Lapse) Scope { return l.Scope })
	if !slices.Equal(got, want) {
		t.Errorf("got the lapses %v, want %v", got, want)
	}
}

func TestALateFailureDoesNotUndoALaterAnswer(t *testing.T) {
	l := NewLedger(false)
	l.Observe(new(operation(20*ms, "n1", history.Read, ok)), nil, testTimeout)
	l.Observe(new(operation(10*ms, "n1", history.Read, hangs)), nil, testTimeout)
	if s := l.Status(Scope{"n1", Reads, ""}, 0); s.State != Served || s.Failures != 0 {
		t.Errorf("got %+v", s)
	}
}

func TestWaitingForALockIsNoFailure(t *testing.T) {
	s := newScript()
	s.send(minFailures, "n1", history.Acquire, hangs)
	if status := s.Status(Scope{"n1", Updates, history.Acquire}, 0); status.Failures != 0 || !status.Declined {
		t.Errorf("got %+v", status)
	}
}

func TestProgressCountsOnlyUpdatesIfThereAreAny(t *testing.T) {
	s := newScript()
	s.send(1, "n1", history.Read, ok)
	if served, hasUpdates := s.Progress(); served != s.now || hasUpdates {
		t.Errorf("after a read: got %v and %t", served, hasUpdates)
	}
	s.send(1, "n1", history.Write, fails)
	if served, hasUpdates := s.Progress(); served != 0 || !hasUpdates {
		t.Errorf("after a failed write: got %v and %t", served, hasUpdates)
	}
}

func TestADriverFailsOnlyIfItIsMeantToFinish(t *testing.T) {
	load := driverrun.Input{Purpose: driverrun.Load}
	for name, c := range map[string]struct {
		input   driverrun.Input
		endings []ending
		want    State
	}{
		"never finished":  {load, []ending{fails}, NotObserved},
		"finished before": {load, []ending{ok, fails}, NotServed},
		"quick":           {driverrun.Input{Purpose: driverrun.Load, Traits: driverrun.Traits{Quick: true}}, []ending{fails}, NotServed},
		"awaited":         {driverrun.Input{Purpose: driverrun.Recovery}, []ending{fails}, NotServed},
	} {
		l := NewLedger(false)
		var now time.Duration
		for _, end := range c.endings {
			now += ms
			o := operation(now, "n1", history.DriverRun, end)
			o.Key = "load"
			o.Input = history.JSON(c.input)
			l.Observe(&o, driverrun.Kinds, testTimeout)
		}
		if got := l.Status(Scope{"", Runs, "load"}, now).State; got != c.want {
			t.Errorf("%s: got the state %v, want %v", name, got, c.want)
		}
	}
}

func TestIfOnlyTheLeaderServesNoNodeHasTo(t *testing.T) {
	for leaderOnly, want := range map[bool][]Scope{false: {{"n2", Any, ""}}, true: nil} {
		s := &script{Ledger: NewLedger(leaderOnly)}
		s.serve("n1", "n2")
		healed := s.heal()
		s.serve("n1")
		s.send(minFailures, "n2", history.Read, fails)
		s.expectLapses(t, healed, want...)
	}
}

func TestNoRoleLetsReadsHang(t *testing.T) {
	for _, c := range []struct {
		read ending
		want []Scope
	}{{refuses, nil}, {hangs, []Scope{{"n2", Reads, ""}}}} {
		s := newScript()
		round := func() {
			s.serve("n1")
			s.send(minFailures, "n2", history.Write, ok)
			s.send(minFailures, "n2", history.Read, c.read)
		}
		round()
		healed := s.heal()
		round()
		s.expectLapses(t, healed, c.want...)
	}
}

func TestPeersAcceptUpdatesSideBySide(t *testing.T) {
	for name, c := range map[string]struct {
		refusals int // of n3
		declared map[string]string
		want     bool
	}{
		"all accept":          {0, nil, true},
		"one refuses many":    {5, nil, false},
		"one of another role": {5, map[string]string{"n1": "db", "n2": "db", "n3": "cache"}, true},
	} {
		s := newScript()
		s.serve("n1", "n2", "n3")
		s.send(c.refusals, "n3", history.Write, refuses)
		s.EndWarmUp(c.declared)
		if got := s.roles.peers["n1"]; got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

// withSwaps returns a script in which each node has served compare-and-set as often as reads and writes.
func withSwaps() (s *script, healed time.Duration) {
	s = newScript()
	s.serve("n1", "n2")
	s.send(fewestReliable, "n1", history.CompareAndSet, ok)
	s.send(fewestReliable, "n2", history.CompareAndSet, ok)
	return s, s.heal()
}

var swaps = Scope{"", Updates, history.CompareAndSet}

func (s *script) failSwapsBetweenWrites(times int) {
	for range times {
		s.send(1, "n1", history.CompareAndSet, fails)
		s.send(1, "n1", history.Write, ok)
	}
}

func TestAKindThatIsNotSentIsAwaitedForAWhile(t *testing.T) {
	s, healed := withSwaps()
	s.serve("n1", "n2")
	s.expectLapses(t, healed, swaps)
	s.send(askedWithin, "n1", history.Write, ok)
	s.expectLapses(t, healed)
}

func TestAKindThatIsNoLongerSentStopsFailing(t *testing.T) {
	s, _ := withSwaps()
	s.send(10*expectedRequests, "n1", history.CompareAndSet, ok) // Most updates are swaps.
	s.failSwapsBetweenWrites(minFailures + 1)
	if !s.KindFails(bothNodes, minFailures) {
		t.Error("the swaps should fail at first")
	}
	s.send(3*expectedRequests, "n1", history.Write, ok)
	if s.KindFails(bothNodes, minFailures) {
		t.Error("the swaps still fail, although none was sent for long")
	}
}

func TestAKindFailsOnlyBetweenOtherAnswers(t *testing.T) {
	s, _ := withSwaps()
	s.send(2*minFailures, "n1", history.CompareAndSet, fails)
	s.send(1, "n1", history.Write, ok)
	if s.KindFails(bothNodes, minFailures) {
		t.Error("one burst of failures counts, although a fault may explain it")
	}
	s.failSwapsBetweenWrites(minFailures)
	if !s.KindFails(bothNodes, minFailures) {
		t.Error("failures between served writes do not count")
	}
}

func TestNodeFails(t *testing.T) {
	always := Span{0, history.Never}
	for name, c := range map[string]struct {
		times      int
		end        ending
		lastServed Span
		want       bool
	}{
		"fails":               {minFailures, fails, always, true},
		"too few failures":    {minFailures - 1, fails, always, false},
		"refuses":             {minFailures, refuses, always, false},
		"served only earlier": {minFailures, fails, Span{time.Hour, history.Never}, false},
	} {
		s := newScript()
		s.serve("n1", "n2")
		s.heal()
		s.send(c.times, "n2", history.Write, c.end)
		if got := s.NodeFails("n2", c.lastServed); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestOnlyServer(t *testing.T) {
	s := newScript()
	expect := func(want string) {
		t.Helper()
		if got := s.OnlyServer(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	s.serve("n1")
	expect("") // No other node has been asked.
	s.send(1, "n2", history.Read, fails)
	expect("n1")
	s.serve("n2")
	expect("")
}
