package nemesis

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// silencer is a fake cluster with CutPower.
type silencer struct {
	*fake
	err  error
	cuts atomic.Int32 // of nodes that were running
}

func (s *silencer) CutPower(_ context.Context, node cluster.Node) error {
	if s.State(node) == cluster.Running {
		s.cuts.Add(1)
	}
	return s.err
}

func TestOnlyPowerLossIsSilent(t *testing.T) {
	for _, test := range []struct {
		word string
		err  error
		cuts int32
		note string
	}{
		{word: "powerloss:n1,n2", cuts: 2},
		{word: "powerloss:n1", err: errors.New("no nftables"), cuts: 1, note: "not silent: no nftables"},
		{word: "kill:n1"},
		{word: "bitflip:n1"},
		{word: "truncate:n1"},
		{word: "rollback:n1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &silencer{fake: newFake(5), err: test.err}
			stage := s.stage(3*time.Second, 1)
			stage.Cluster = s
			wantHealed(t, s.fake, Script{{Fault: parse(t, test.word, 0), For: time.Second}}.Play(t.Context(), stage))
			told := strings.Join(s.told(), "\n")
			if s.cuts.Load() != test.cuts || s.count(history.Inject) != 1 || !strings.Contains(told, test.note) || test.note == "" && strings.Contains(told, "not silent") {
				t.Errorf("%s: %d cuts, want %d and the note %q:\n%s", test.word, s.cuts.Load(), test.cuts, test.note, told)
			}
			if test.cuts > 0 && len(s.harmed) != int(test.cuts) {
				t.Errorf("%s harmed the disks %v", test.word, s.harmed)
			}
		})
	}
}
