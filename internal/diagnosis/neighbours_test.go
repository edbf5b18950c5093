package diagnosis

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/spec"
)

func TestChanceOfAtMost(t *testing.T) {
	for _, c := range []struct {
		before, later Tally
		want          float64
	}{
		{Tally{4, 4}, Tally{0, 4}, 1.0 / 70}, // Fisher's cups of tea
		{Tally{3, 4}, Tally{1, 4}, 17.0 / 70},
		{Tally{1, 50}, Tally{0, 50}, 0.5},
		{Tally{0, 50}, Tally{0, 5000}, 1},
		{Tally{}, Tally{}, 1},
	} {
		if got := c.before.chanceOfAtMost(c.later); math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%v, then %v: got %v, want %v", c.before, c.later, got, c.want)
		}
	}
}

func TestFixCheckConclusions(t *testing.T) {
	for want, check := range map[string]FixCheck{
		"the fix is confirmed: similar runs failed in 41 of 50 before, 0 of 50 now": {Before: Tally{41, 50}, Now: Tally{0, 50}},
		"a fix is not confirmed: similar runs failed in 2 of 50":                    {Before: Tally{2, 50}, Now: Tally{0, 50}},
		"a fix is not confirmed: similar runs failed in 9 of 9":                     {Before: Tally{9, 9}, Now: Tally{0, 9}, Undecided: 10},
		"it is not fixed (stale read)":                                              {Before: Tally{41, 50}, Now: Tally{5, 6}, Failure: "stale read"},
		"it is much rarer but not gone":                                             {Before: Tally{41, 50}, Now: Tally{1, 50}, Failure: "stale read"},
	} {
		if got := check.String(); !strings.HasPrefix(got, want) || check.Confirmed() != strings.HasPrefix(want, "the fix") {
			t.Errorf("got %q (confirmed: %v), want %q", got, check.Confirmed(), want)
		}
	}
}

func TestNeighboursOfTheBetterKindAreRunOnTheGivenTarget(t *testing.T) {
	dir := t.TempDir()
	saved := Neighbours{Seed: 7, Replayed: Tally{1, 8}, Redrawn: Tally{20, 50}, Trial: &spec.Trial{Target: "old", Nemesis: "kill", Seed: 7}}
	if err := saved.Write(dir); err != nil {
		t.Fatal(err)
	}
	n, err := ReadNeighbours(dir)
	if err != nil {
		t.Fatal(err)
	}
	got := n.neighbour(spec.Trial{Target: "new", Replay: dir}, n.redrawnIsBetter(), 2).Command("r")
	if want := "r run new --nemesis kill --seed 9"; got != want || n.Best() != saved.Redrawn {
		t.Errorf("got %q and %v, want %q and %v", got, n.Best(), want, saved.Redrawn)
	}
}

func TestDamagedNeighboursAreRefused(t *testing.T) {
	dir := t.TempDir()
	if n, err := ReadNeighbours(dir); n != nil || err != nil {
		t.Errorf("without a file: got %v, %v", n, err)
	}
	for _, text := range []string{"", "{}", "null", `{"version":2}`, `{"version":1,"replayed":{"failed":3,"runs":2}}`, `{"version":1,"redrawn":{"failed":-1}}`} {
		if err := os.WriteFile(filepath.Join(dir, NeighboursFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadNeighbours(dir); err == nil || !strings.Contains(err.Error(), NeighboursFile) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}
