package commitment

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/env"
	"github.com/rashomon-io/rashomon/workloads"
)

// A site is a participant that can be killed and started again on the same data.
type site struct {
	*testing.T
	*Participant
	env cluster.Env
}

func newSite(t *testing.T) *site {
	s := &site{T: t, env: env.OfProcess(cluster.Place{Node: "n1", Data: t.TempDir()})}
	s.env.Log = t.Output()
	s.start()
	return s
}

func (s *site) start() {
	s.Helper()
	p, err := openParticipant(s.env, Bugs{})
	if err != nil {
		s.Fatal(err)
	}
	s.Participant = p
	s.Cleanup(func() { p.file.Close() }) // what is appended is there without it
}

// work takes an account; false means that another transaction has it.
func (s *site) work(name, account string, add int64) bool {
	_, err := s.Work(s.Context(), name, []Step{{"n1", "add", account, strconv.FormatInt(add, 10)}})
	return err == nil
}

func (s *site) want(what string, want State) func(State, error) {
	return func(got State, err error) {
		s.Helper()
		if got != want || err != nil {
			s.Errorf("%s: %s %v, want %s", what, got, err, want)
		}
	}
}

func (s *site) wantBalance(account string, want int64) {
	s.Helper()
	if _, got, err := (Step{Does: "add", Value: "0"}).of(s.value(account)); got != strconv.FormatInt(want, 10) {
		s.Errorf("%s has %s, want %d: %v", account, got, want, err)
	}
}

func about(name string) Transaction { return Transaction{name, "n9", []cluster.Node{"n1", "n2"}} }

func TestVotesAndDecisionsSurviveAKill(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, name := range []string{"b/1", "b/2", "b/3"} {
		if !s.work(name, "of-"+name[2:], 5) {
			t.Fatal("the account is taken")
		}
		s.want("vote", Prepared)(s.Vote(about(name)))
	}
	s.want("commit", Committed)(s.Decide("b/1", Committed))
	s.want("abort", Aborted)(s.Decide("b/2", Aborted))

	s.start()
	s.want("committed before", Committed)(s.Ask("b/1"))
	s.want("aborted before", Aborted)(s.Ask("b/2"))
	s.want("in doubt", Prepared)(s.Ask("b/3"))
	if !s.Returned("b/3") || s.Returned("b/1") {
		t.Error("it does not know what it was in doubt about when it died")
	}
	s.wantBalance("of-1", workloads.BankBalance+5)
	s.wantBalance("of-2", workloads.BankBalance)
	if s.work("b/4", "of-3", 1) {
		t.Error("a transaction in doubt has lost its account")
	}
	s.want("abort at last", Aborted)(s.Decide("b/3", Aborted))
	s.wantBalance("of-3", workloads.BankBalance)
	if !s.work("b/5", "of-3", 1) {
		t.Error("the account is not free after the decision")
	}
}

func TestADecisionIsFinal(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.work("b/1", "x", 1)
	s.want("commit without a vote", Working)(s.Decide("b/1", Committed))
	s.want("vote", Prepared)(s.Vote(about("b/1")))
	s.want("vote again", Prepared)(s.Vote(about("b/1")))
	s.want("commit", Committed)(s.Decide("b/1", Committed))
	s.want("abort after the commit", Committed)(s.Decide("b/1", Aborted))
	s.want("commit of nothing", Unknown)(s.Decide("b/2", Committed))
}

func TestAnyNameWillDo(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.want("abort", Aborted)(s.Decide("odd", Aborted))
	s.start()
	if got := s.decisions("odd"); got != "decisions odd aborted 0" {
		t.Error(got)
	}
}

// Whoever is asked by another participant before it has voted must never vote yes.
func TestWhoIsAskedRefuses(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.work("b/1", "x", 1)
	s.want("asked while it works", Aborted)(s.Ask("b/1"))
	s.want("vote after that", Aborted)(s.Vote(about("b/1")))
	s.want("asked before it works", Aborted)(s.Ask("b/2"))
	if s.work("b/2", "x", 1) {
		t.Error("it works for what it has refused")
	}
	if !s.work("b/3", "x", 1) {
		t.Error("the account is not free")
	}
}

func TestNobodyCanOverdraw(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.work("b/1", "x", -workloads.BankBalance-1)
	s.want("vote", Aborted)(s.Vote(about("b/1")))
	s.wantBalance("x", workloads.BankBalance)
}

func TestReadsEndWithoutAVote(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.work("b/1", "x", 0)
	if s.Release("b/1") != Working || s.Release("b/1") != Unknown || !s.work("b/2", "x", 1) {
		t.Error("the account is not free, or twice")
	}
}

func TestTheLogIsReplaced(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for i, name := range []string{"b/1", "b/2", "c/3", "c/4"} {
		s.work(name, name[:1]+name[2:], 7)
		s.Vote(about(name))
		if i < 3 {
			s.Decide(name, []State{Committed, Aborted, PreCommitted}[i])
		}
	}
	before := s.decisions("c")
	if err := s.file.Replace(s.lines); err != nil {
		t.Fatal(err)
	}
	values, starts := s.values, s.starts
	s.start()
	if diff := cmp.Diff(values, s.values); diff != "" || s.starts != starts+1 {
		t.Error(s.starts, diff)
	}
	if got := strings.Fields(s.decisions("c")); len(got) != 7 || got[2] != string(PreCommitted) || got[5] != string(Prepared) {
		t.Errorf("%q, and before %q", got, before)
	}
	s.want("undo", Aborted)(s.Decide("c/4", Aborted))
	s.wantBalance("c4", workloads.BankBalance)
}

func TestAccountsAreWaitedFor(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.work("b/1", "x", 1)
	taken := make(chan error)
	go func() {
		_, err := s.Work(context.Background(), "b/2", []Step{{"n1", "add", "x", "1"}})
		taken <- err
	}()
	s.want("abort", Aborted)(s.Decide("b/1", Aborted))
	if err := <-taken; err != nil {
		t.Error(err)
	}
}

func FuzzParseRecord(f *testing.F) {
	f.Add("prepared b/1 n1 n1,n2 17 0 x 100 99")
	f.Add("aborted b/1 - - 0 0")
	f.Add("aborted b/1 - n1 0 -1 x 1 2 y 3 4")
	f.Fuzz(func(t *testing.T, text string) {
		r, err := parseRecord(strings.Fields(text))
		if err != nil {
			return
		}
		again, err := parseRecord(strings.Fields(r.String()))
		if err != nil || again.String() != r.String() {
			t.Fatalf("%q, and then %q: %v", r, again, err)
		}
	})
}
