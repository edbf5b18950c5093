package hunting

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestCrashesAreGroupedBySignature(t *testing.T) {
	crashed := func(seed uint64, name anomaly.Name, id string) trialloop.Run {
		result := violating(2*time.Second, name, anomaly.NoRecovery)
		result.Violations[0].Identity = id
		return recorded(t, seed, "kill", result, nil)
	}
	result := resultOf(t,
		crashed(1, anomaly.NodeCrashed, "node crashed in main.load"),
		crashed(2, anomaly.NoRestart, "node crashed after restart in main.load"),
		crashed(3, anomaly.NodeCrashed, "node crashed in main.save"),
		recorded(t, 4, "pause", violating(2*time.Second, anomaly.NoRecovery), nil))
	want := []string{"node crashed in main.load", "node crashed in main.save", "no recovery of unknown cause"}
	if got := xslices.Map(result.Findings, func(f Finding) string { return f.ID }); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHuntsKeepEarlierPages(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	path := filepath.Join(dir, latestPage)
	for _, text := range []string{"of an earlier release", "first", "second"} {
		err := os.WriteFile(path, []byte(text), 0o666)
		if latest, _ := os.ReadFile(filepath.Join(dir, latestPage)); string(latest) != text {
			t.Fatalf("the latest page is %q, want %q (%v)", latest, text, err)
		}
		if path, err = addPage(dir, now); err != nil {
			t.Fatal(err)
		}
	}
	if pages, _ := filepath.Glob(filepath.Join(dir, "hunt-*.html")); len(pages) != 4 {
		t.Errorf("the pages are %q", pages)
	}
}

func TestHuntGoesPastAKnownFinding(t *testing.T) {
	testtier.Nightly(t, "runs four hunts")
	_, run := userModule(t)
	const test = " go test -v -run TestKnown"
	output := run("STORE_BUG=panic"+test, false, "node crashed")
	known := "KNOWN=" + shellwords.Join(regexp.MustCompile(`(?m)^ +finding +(.*)$`).FindStringSubmatch(output)[1:])
	run(known+" STORE_BUG=panic"+test, true, "shows a known finding", "1 known finding occurred", "(a reason)", "avoided restart (")
	run("rm -r testdata && "+known+test, true, "did not occur in")
	run(known+" STORE_BUG=forget"+test, false, "lost commit")
}
