package codecoverage

import (
	"os"
	"strings"
	"testing"
)

func TestCampaignMergesShards(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	// Each call resumes the shard for one trial.
	addTrial := func(c Campaign, target string, shard, block int) {
		logs, profile := t.TempDir(), sample("/dev", block)
		check(profile.Write(logs))
		tally, err := c.Load(target, shard)
		check(err)
		tally.AddTrial(logs)
		check(c.Save(tally, shard))
	}
	merged, first, stale, second := Campaign(t.TempDir()), Campaign(t.TempDir()), Campaign(t.TempDir()), Campaign(t.TempDir())
	addTrial(first, "../store", 0, 0)
	check(stale.CopyFrom(first))
	addTrial(first, "../store", 0, 1)
	addTrial(second, "../store", 1, 2)
	addTrial(second, "other", 1, 3)
	for _, shard := range []Campaign{first, second, stale, first, Campaign(t.TempDir())} {
		check(merged.CopyFrom(shard))
	}
	reports, err := merged.Reports()
	check(err)
	if len(reports) != 2 || reports[0].Target != "../store" || reports[0].Reached != 8 || reports[1].Reached != 100 {
		t.Fatalf("got %+v", reports)
	}
	if text, err := os.ReadFile(reports[0].Profile); err != nil || strings.Count(string(text), " 1\n") != 3 {
		t.Errorf("the profile is %q: %v", text, err)
	}

	check(os.WriteFile(second.tallyPath("other", 1), []byte(`{"version":2}`), 0o600))
	if merged.CopyFrom(second) == nil {
		t.Error("a newer file was merged")
	}
}
