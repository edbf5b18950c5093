package command

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// slow is a world that thinks about its first answer, and then can do nothing.
type slow struct {
	cluster.World
	asked *int
}

func (slow) Name() string { return "slow" }

func (s slow) Supports(context.Context, cluster.Fault) error {
	if *s.asked++; *s.asked == 1 {
		time.Sleep(5 * time.Second)
		return nil
	}
	return errors.New("it is tired")
}

// Who waits for an answer is told so.
func TestDoctorTellsThatItWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, progress bytes.Buffer
		if _, err := diagnose(t.Context(), slow{asked: new(int)}, &out, &progress); err != nil {
			t.Fatal(err)
		}
		if want := "world slow: probing, 2 s …\n"; progress.String() != want {
			t.Errorf("told %q, want %q", progress.String(), want)
		}
		if !strings.HasPrefix(out.String(), "world slow\n  cut      yes\n  delay    no: it is tired\n  rate     no (same reason)\n") {
			t.Errorf("answered %q", out.String())
		}
	})
}
