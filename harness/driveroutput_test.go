package harness_test

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// verbose returns a driver that prints an assertion in the middle of 1.2 MB. It is false in the run with that number.
func verbose(failing int, then driverFunc) driverFunc {
	noise := strings.Repeat(strings.Repeat(".", 999)+"\n", 600)
	return func(ctx context.Context, call drivers.Call) error {
		_, err := fmt.Fprintf(call.Output, "%srashomon-assert always %t [totals agree]\n%[1]s", noise, call.Number != failing)
		return cmp.Or(err, then(ctx, call))
	}
}

func TestLongOutputOfDrivers(t *testing.T) {
	testtier.Full(t, "writes a long log or history")
	for name, c := range map[string]struct {
		load   *drivers.Driver
		want   string
		maxMiB int64
	}{
		"no output":           {loadOf(works), string(checker.AsClaimed), 0},
		"the assertion holds": {loadOf(during(20, 20, verbose(0, works))), string(checker.AsClaimed), 2},
		"in the middle":       {loadOf(during(20, 20, verbose(20, works))), "assertion failed", 2},
		"after the limit":     {loadOf(during(1, 80, verbose(80, works))), "assertion failed", 64},
		"many violations":     {selfChecking(during(20, 40, verbose(0, complains))), "check failed", 16},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				run, result, err := drive(t, drivers.Plan{Load: c.load, Width: 4, Check: checkOf(works)}, nil)
				if got := outcomeOf(result, err); !strings.HasPrefix(got, c.want) {
					t.Fatalf("got %q, want %q", got, c.want)
				}
				if warned := strings.Contains(fmt.Sprint(result.Notes), "not saved in full"); warned != (c.maxMiB > 0) {
					t.Errorf("the warnings are %q", result.Notes)
				}
				if saved := bytesIn(t, filepath.Join(run.Dir, "logs", "drivers")); saved > c.maxMiB<<20 {
					t.Errorf("%d bytes were saved, want at most %d MiB", saved, c.maxMiB)
				}
			})
		})
	}
}

func bytesIn(t *testing.T, dir string) (total int64) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			t.Fatal(err)
		}
		total += info.Size()
	}
	return total
}
