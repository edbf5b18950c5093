package harness_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

var (
	errHangs    = errors.New("the request hangs")
	errRejected = harness.Definite(errors.New("refused"))
)

// replyWith makes the store fail the requests for which reply returns an error.
func replyWith(s *store, reply func(node cluster.Node, read bool, at time.Duration) error) {
	began := time.Now()
	s.around = func(ctx context.Context, node, kind string, do func()) error {
		err := reply(node, kind == "read", time.Since(began))
		if err == nil {
			do()
		} else if errors.Is(err, errHangs) {
			<-ctx.Done()
		}
		return err
	}
}

func TestANodeThatServesOnlyReadsOrUpdates(t *testing.T) {
	for name, c := range map[string]struct {
		reads   bool  // whether n2's reads fail, or its updates
		err     error // from the faults phase on
		replica error // n3's reply to the same requests, from the beginning
		until   time.Duration
		want    checker.Conformance
		says    string
	}{
		"reads hang":          {reads: true, err: errHangs, want: checker.NotAsClaimed, says: "n2 did not recover"},
		"updates hang":        {err: errHangs, want: checker.NotAsClaimed, says: "n2 did not recover"},
		"updates fail":        {err: errReset, want: checker.NotAsClaimed, says: "n2 did not recover"},
		"unlike a replica":    {err: errHangs, replica: errRejected, want: checker.NotAsClaimed, says: "n2 did not recover"},
		"reads are refused":   {reads: true, err: errRejected, want: checker.Undecided, says: "n2 answered none of"},
		"updates are refused": {err: errRejected, want: checker.NotAsClaimed, says: "no demoted primary"},
		"demoted":             {err: errRejected, replica: errRejected, want: checker.AsClaimed},
		"like a replica":      {err: errReset, replica: errReset, want: checker.AsClaimed},
		"recovers late":       {err: errHangs, until: 5 * time.Second, want: checker.AsClaimed},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &store{}
				replyWith(s, func(node cluster.Node, read bool, at time.Duration) error {
					switch {
					case read != c.reads:
					case node == "n3":
						return c.replica
					case node == "n2" && at > 1500*time.Millisecond && (c.until == 0 || at < c.until):
						return c.err
					}
					return nil
				})
				recorded, result := run(t, s, func(trial *harness.Trial) {
					brief(trial)
					trial.Rate = 100
				})
				expectOutcome(t, recorded, result, c.want, c.says)
			})
		})
	}
}

// A probedWorld is a restartWorld whose nodes have ports and files.
type probedWorld struct {
	restartWorld
	closed cluster.Node // refuses connections
}

func (w *probedWorld) Build(_ context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	w.spec = spec
	return w, nil
}

func (w *probedWorld) Dial(_ context.Context, address string) (net.Conn, error) {
	if address == w.closed {
		return nil, &net.OpError{Op: "dial", Err: io.ErrClosedPipe}
	}
	conn, _ := net.Pipe()
	return conn, nil
}

func TestAClosedPortIsFoundWhateverTheErrorSays(t *testing.T) {
	for closed, want := range map[cluster.Node]checker.Conformance{"n2": checker.NotAsClaimed, "none": checker.Undecided} {
		for _, text := range []string{"connection refused", "ECONNREFUSED"} {
			synctest.Test(t, func(t *testing.T) {
				s := &store{}
				replyWith(s, func(node cluster.Node, _ bool, at time.Duration) error {
					if node == "n2" && at > 1500*time.Millisecond {
						return harness.Definite(errors.New(text))
					}
					return nil
				})
				recorded, result := run(t, s, func(trial *harness.Trial) {
					brief(trial)
					trial.World = &probedWorld{closed: closed}
				})
				expectOutcome(t, recorded, result, want, "n2")
			})
		}
	}
}

func TestLastWriterWinsGetsTheRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &restartWorld{store: &store{}}
		run(t, w.store, func(trial *harness.Trial) {
			brief(trial)
			trial.World, trial.Nemesis = w, killsAll{}
			trial.Target.Claim.Guarantees = []string{history.LastWriterWins}
		})
		if w.kills == 0 {
			t.Error("the nodes were not restarted")
		}
	})
}

func TestEveryNodeAnswers(t *testing.T) {
	for _, c := range []struct {
		faults string
		claim  history.Availability
		outage time.Duration // of n2's updates
		want   checker.Conformance
		says   string
	}{
		{"partition:isolated", history.OnEveryNode, 2 * time.Second, checker.NotAsClaimed, "n2 answered none of"},
		{"kill:n3", history.OnEveryNode, 2 * time.Second, checker.NotAsClaimed, "no progress"},
		{"kill:n2", history.OnEveryNode, 2 * time.Second, checker.AsClaimed, ""},
		{"partition:isolated", history.OnEveryNode, 200 * time.Millisecond, checker.AsClaimed, ""},
		{"partition:isolated", history.WithMajority, 2 * time.Second, checker.AsClaimed, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &store{}
			replyWith(s, func(node cluster.Node, read bool, at time.Duration) error {
				if since := at - 1500*time.Millisecond; node == "n2" && !read && since > 0 && since < c.outage {
					return errRejected
				}
				return nil
			})
			faults, err := nemesis.Parse(c.faults+":for=always", 0)
			if err != nil {
				t.Fatal(err)
			}
			recorded, result := run(t, s, func(trial *harness.Trial) {
				trial.World, trial.Nemesis = &restartWorld{store: s}, faults
				trial.Rate, trial.Target.NoFailover = 100, true
				trial.Target.Claim.Available = c.claim
			})
			expectOutcome(t, recorded, result, c.want, c.says)
		})
	}
}
