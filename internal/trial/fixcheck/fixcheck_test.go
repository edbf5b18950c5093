package fixcheck

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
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

func TestConclusions(t *testing.T) {
	for want, check := range map[string]Check{
		"the fix is confirmed: similar runs failed in 41 of 50 before, 0 of 50 now": {Before: Tally{41, 50}, Now: Tally{0, 50}},
		"a fix is not confirmed: similar runs failed in 2 of 50":                    {Before: Tally{2, 50}, Now: Tally{0, 50}},
		"a fix is not confirmed: similar runs failed in 9 of 9":                     {Before: Tally{9, 9}, Now: Tally{0, 30}, Undecided: 31},
		"a fix is not confirmed: similar runs failed in 3 of 20":                    {Before: Tally{3, 20}, Now: Tally{0, 70}},
		"it is not fixed (stale read)":                                              {Before: Tally{41, 50}, Now: Tally{5, 6}, Failure: "stale read"},
		"it is much rarer but not gone":                                             {Before: Tally{41, 50}, Now: Tally{1, 50}, Failure: "stale read"},
	} {
		if got := check.String(); !strings.HasPrefix(got, want) || check.Confirmed() != strings.HasPrefix(want, "the fix") {
			t.Errorf("got %q (confirmed: %v), want %q", got, check.Confirmed(), want)
		}
	}
}

func TestATestCanConfirmTheFixOfFourFailures(t *testing.T) {
	for runs := 4; runs <= 500; runs++ {
		if before := (Tally{4, runs}); !before.ConfirmedBy(before.TestRuns()) {
			t.Errorf("%d passes do not suffice after %v", before.TestRuns(), before)
		}
	}
}

func TestDamagedRecordsAreRefused(t *testing.T) {
	dir := t.TempDir()
	if record, err := Read(dir); record.Counted() || err != nil {
		t.Errorf("without a file: got %v, %v", record, err)
	}
	for _, text := range []string{"", "{}", "null", `{"version":2}`, `{"version":1,"replayed":{"failed":3,"runs":2}}`, `{"version":1,"redrawn":{"failed":-1}}`} {
		if err := os.WriteFile(filepath.Join(dir, File), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(dir); err == nil || !strings.Contains(err.Error(), File) {
			t.Errorf("%q: got %v", text, err)
		}
	}
}
