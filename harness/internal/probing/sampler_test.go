package probing

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestSamplesRightAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		now := func() time.Duration { return time.Since(began) }
		s := &Sampler{Now: now, Interval: time.Second, Running: func(string) bool { return true }}
		s.Read = func(context.Context, string) (history.NodeState, error) {
			if now() < 5*time.Millisecond {
				return history.NodeState{}, errors.New("connection refused")
			}
			return history.NodeState{Term: 1}, nil
		}
		stop := s.Start(t.Context(), []string{"n1"})
		s.Restarting("n1")
		s.Started("n1")
		time.Sleep(10 * time.Second)
		stop()
		if got := s.Samples(); len(got) != 1 || got[0].Incarnation != 1 || got[0].Time > 10*time.Millisecond {
			t.Errorf("got %+v, want one sample within 10 ms", got)
		}
	})
}

func TestAnswerDuringRestartIsDropped(t *testing.T) {
	s := &Sampler{Now: func() time.Duration { return 0 }}
	s.Read = func(_ context.Context, node string) (history.NodeState, error) {
		s.Restarting(node)
		return history.NodeState{Term: 1}, nil
	}
	if _, err := s.Sample(t.Context(), "n1"); err != nil || len(s.Samples()) > 0 {
		t.Errorf("got %+v, %v", s.Samples(), err)
	}
}

func TestSamplesAreBounded(t *testing.T) {
	var index uint64
	s := &Sampler{Now: func() time.Duration { return 0 }}
	s.Read = func(context.Context, string) (history.NodeState, error) {
		return history.NodeState{Applied: index}, nil
	}
	for index = 1; index <= 2*history.MaxSamples; index++ {
		if _, err := s.Sample(t.Context(), []string{"n1", "n2"}[index%2]); err != nil {
			t.Fatal(err)
		}
	}
	got := s.Samples()
	if len(got) > history.MaxSamples || got[0].Node == got[1].Node || got[0].Applied > 100 || got[len(got)-1].Applied != index-1 {
		t.Errorf("got %d samples, from %+v to %+v", len(got), got[:2], got[len(got)-1])
	}
}
