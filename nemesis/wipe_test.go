package nemesis

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

func TestWipeWaitsForTheLastVictim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, one := newFake(5), Roles("one")[0]
		stage := f.stage(12*time.Second, 1)
		stage.CaughtUp = func(_ cluster.Node, _, calm time.Duration) bool { return calm >= 3*time.Second }
		err := play(t.Context(), stage, []fault{
			a(1, &wipe, one, 0, 2, "n1"),
			a(2, &wipe, one, 1, 2, "n2"), // n1 is down
			a(3, &pause, one, 3, 7, "n1"),
			a(4, &wipe, one, 8, 9, "n3"), // n1 has had 2 s
			a(5, &wipe, one, 10, 11, "n4"),
		}, nil)
		wantHealed(t, f, err)
		if want := []string{"n1 wiped", "n4 wiped"}; !slices.Equal(f.harmed, want) {
			t.Errorf("got %q, want %q", f.harmed, want)
		}
	})
}

func TestCustomFamilyReplacesWipeAndNewIP(t *testing.T) {
	for _, replaced := range []history.Family{history.Event{Family: family.Wipe.Name}.Of(), history.Event{Family: family.NewIP.Name}.Of()} {
		synctest.Test(t, func(t *testing.T) {
			own := Family{Family: history.Family{Name: replaced.Name}, Inject: func(context.Context, Hit) (string, error) { return "custom", nil }}
			f := newFake(3)
			wantHealed(t, f, With(own).Play(t.Context(), f.stage(3*time.Second, 1)))
			e := f.events[slices.IndexFunc(f.events, func(e history.Event) bool { return e.Type == history.Inject })]
			if family := e.Of(); e.Detail != "custom" || family.Is(replaced) || family.Ends || family.OnDisks() {
				t.Errorf("%+v counts as the built-in fault", e)
			}
			if _, err := Replay(f.events); err == nil {
				t.Errorf("a replay took the built-in %s for the custom one", replaced.Name)
			}
		})
	}
}
