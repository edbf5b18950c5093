package runner

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
)

// A merge copies whole run directories, and only into their campaign's directory.
func TestMergeShard(t *testing.T) {
	dir, shard := t.TempDir(), t.TempDir()
	to, err := campaign.Create(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()
	from, err := campaign.Create(shard)
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	if all, err := mergeShard(to, t.TempDir()); err != nil || len(all) > 0 {
		t.Errorf("empty shard: %v, %v", all, err)
	}
	run := campaign.Run{Campaign: "release", Seed: 1, Started: time.Unix(1, 0), Dir: "release/1"}
	path := filepath.Join("release", "1", history.ResultFile)
	if err := errors.Join(from.Save(campaign.Campaign{ID: "release"}), from.Record(run), os.MkdirAll(filepath.Join(shard, run.Dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	if _, err := mergeShard(to, shard); err != nil { // the trial could not be run, so it has no result
		t.Error(err)
	}
	run.Verdict = checker.Invalid
	if err := errors.Join(from.Record(run), os.WriteFile(filepath.Join(shard, path), nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	if _, err := mergeShard(to, shard); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, path)); err != nil {
		t.Errorf("after the trial was run again: %v", err)
	}
	for _, elsewhere := range []string{"../elsewhere", ".", "release", "release/..", "other/1"} {
		invalid := t.TempDir()
		from, err := campaign.Create(invalid)
		if err != nil {
			t.Fatal(err)
		}
		defer from.Close()
		run.Dir = elsewhere
		if err := errors.Join(from.Save(campaign.Campaign{ID: "release"}), from.Record(run)); err != nil {
			t.Fatal(err)
		}
		if _, err := mergeShard(to, invalid); err == nil || !strings.Contains(err.Error(), "outside") {
			t.Errorf("run directory %s: %v", elsewhere, err)
		}
	}
	if err := from.Save(campaign.Campaign{ID: "../elsewhere"}); err != nil {
		t.Fatal(err)
	}
	if _, err := mergeShard(to, shard); err == nil || !strings.Contains(err.Error(), "not a valid directory name") {
		t.Errorf("campaign outside the directory: %v", err)
	}
}

func TestMergeErrors(t *testing.T) {
	parent := t.TempDir()
	options := MergeOptions{Dir: t.TempDir()}
	if _, err := Merge(t.Context(), []string{parent}, options); !errors.Is(err, ErrNoDatabase) {
		t.Errorf("empty directory: got %v", err)
	}
	for _, id := range []string{"a", "b"} {
		database, err := campaign.Create(filepath.Join(parent, id))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(database.Save(campaign.Campaign{ID: id}), database.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := Merge(t.Context(), []string{parent}, options); !errors.Is(err, ErrDifferentCampaigns) {
		t.Errorf("two campaigns: got %v", err)
	}
	if result, err := Merge(t.Context(), []string{filepath.Join(parent, "a")}, options); err != nil || result.AsClaimed != checker.Undecided {
		t.Errorf("no trials: got %+v, %v; want undecided", result, err)
	}
}
