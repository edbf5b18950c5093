//go:build linux || darwin

package attach

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestStop(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	for signal, want := range map[string]string{"TERM": stopped, "NO-SUCH-SIGNAL": ""} {
		t.Run(signal, func(t *testing.T) {
			c := three(t, t.TempDir())
			c.Stop = []string{"sh", "-c", strings.Replace(c.Kill[2], "KILL", signal, 1), c.Kill[3]}
			a := build(t, c)
			status, err := a.Stop(t.Context(), "n1", time.Minute)
			if err != nil || status != want || a.State("n1") != cluster.Down || serves(t.Context(), c.Nodes[0].Address) == nil {
				t.Errorf("got the status %q and the error %v, want %q and a node that is down", status, err, want)
			}
			must(t, a.Close())
			eventuallyAnswer(t, c)
		})
	}
}

func TestStopNeedsItsCommands(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	c := three(t, t.TempDir())
	if _, err := build(t, c).Stop(t.Context(), "n1", time.Minute); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("Stop without a command returned %v", err)
	}
	c.Stop, c.Kill = c.Kill, nil
	if c.Validate() == nil {
		t.Error("a stop command without a kill command was accepted")
	}
}
