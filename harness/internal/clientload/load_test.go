package clientload

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// n1Down is a cluster in which only n1 is not running.
type n1Down struct{ cluster.Cluster }

func (n1Down) State(node cluster.Node) cluster.State {
	if node == "n1" {
		return cluster.Exited
	}
	return cluster.Running
}

// reads returns a generator of count reads.
func reads(count int) Generator {
	return func(*Round, time.Duration, *history.Operation) (Step, bool) {
		count--
		return Step{Operation: history.Operation{Kind: history.Read, Key: "x"}, Wait: time.Millisecond}, count >= 0
	}
}

// script calls run with a load of one worker, whose client behaves as the words say, one for each
// call. It returns the process and the node of each operation.
func script(t *testing.T, words string, run func(*Load)) string {
	t.Helper()
	recorder, err := recording.New(t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	members := membership.New(membership.Config{Nodes: 3, Workers: 1})
	members.Cluster = n1Down{}
	answers := make(chan string, len(words))
	for word := range strings.FieldsSeq(words) {
		answers <- word
	}
	open := func(context.Context, cluster.Node) (*session.Session, error) {
		closed := make(chan struct{})
		invoke := func(context.Context, history.Operation) (none history.Value, err error) {
			switch <-answers {
			case "refuse":
				err = session.Definite(errors.New("refused"))
			case "reset":
				err = errors.New("reset")
			case "hang":
				<-closed
			}
			return none, err
		}
		return &session.Session{Invoke: invoke, Close: func() { close(closed) }}, nil
	}
	var calls []string
	l := New(Config{
		Members: members, Recorder: recorder, Guard: &guard.Guard{}, Calibration: pacing.NewCalibration(time.Second, 100, history.Derived{}),
		Kinds: func() history.Kinds { return nil }, Open: open,
		Completed: func(o *history.Operation) { calls = append(calls, fmt.Sprintf("%d@%s", o.Process, o.Node)) },
	}, make([]*session.Session, 1))
	run(l)
	if err := errors.Join(l.Close(), recorder.Close()); err != nil {
		t.Error(err)
	}
	return strings.Join(calls, " ")
}

func TestUnknownOutcomeRetiresTheProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := script(t, "ok refuse reset hang ok", func(l *Load) {
			l.Generators = []Generator{reads(5)}
			l.Start(t.Context())
			<-l.Done()
			if c := l.Counts(); c.Answered != 2 || c.Failed != 1 || c.Unknown != 2 {
				t.Errorf("got the counts %+v", c)
			}
		})
		if want := "0@n1 0@n1 0@n1 1@n1 2@n1"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

func TestFinalRoundRetriesAndLeavesADeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := script(t, "refuse refuse ok", func(l *Load) {
			l.FinalRound(t.Context(), func(int) Generator { return reads(1) }, true, time.Second)
		})
		if want := "0@n1 1@n2 1@n2"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
