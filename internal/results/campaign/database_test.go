package campaign

import (
	"errors"
	"io/fs"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
)

func create(t *testing.T, dir string) *Database {
	d, err := Create(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := d.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

func TestDatabase(t *testing.T) {
	dir := t.TempDir() + "/#runs? of 100%"
	if _, err := Open(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("before there is one: %v", err)
	}
	written := create(t, dir)
	night := Campaign{ID: "nightly-1", Name: "nightly", Plan: "--target raft", Seed: 1<<64 - 1, Started: time.Unix(1, 5)}
	stale := Run{Campaign: night.ID, Cell: Cell{Target: "raft:reads=any", Workload: "register", World: "sim"}, Seed: 1<<64 - 1, Started: time.Unix(2, 7), Took: time.Second,
		Verdict: checker.Invalid, AsClaimed: checker.AsClaimed, Anomalies: []string{"stale read", "lost commit"}, First: time.Minute, Sentence: "It's stale", Dir: "nightly-1/3"}
	valid := Run{Campaign: night.ID, Cell: Cell{Target: "raft"}, Seed: 3, Started: time.Unix(3, 0), Verdict: checker.Valid}
	again := valid
	again.Verdict = checker.Invalid
	unshrunk := stale
	stale.Smaller = "nightly-1/3-shrunk"
	if err := errors.Join(written.Save(night), written.Record(unshrunk, valid), written.Record(again, stale)); err != nil {
		t.Fatal(err)
	}
	night.Ended, night.Spent = true, time.Hour
	if err := written.Save(night); err != nil {
		t.Fatal(err)
	}

	read, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer read.Close()
	if all, err := read.Campaigns("nightly"); err != nil || !cmp.Equal(all, []Campaign{night}) {
		t.Errorf("%v: %s", err, cmp.Diff(all, []Campaign{night}))
	}
	later := night // as another shard tells it
	later.Started = night.Started.Add(time.Second)
	if before, err := read.Before(later); err != nil || len(before) > 0 {
		t.Errorf("the campaign comes before itself: %v, %v", before, err)
	}
	for _, test := range []struct {
		filter Filter
		want   []Run
	}{
		{Filter{}, []Run{valid, stale}},
		{Filter{Most: 1}, []Run{valid}},
		{Filter{Campaign: "nightly-2"}, nil},
		{Filter{Target: "raft"}, []Run{valid, stale}},
		{Filter{Target: "raf"}, nil},
		{Filter{Target: "raft:reads=any", Workload: "register", World: "sim"}, []Run{stale}},
		{Filter{Verdict: checker.Invalid}, []Run{stale}},
		{Filter{Anomaly: "lost commit"}, []Run{stale}},
		{Filter{Anomaly: "commit"}, nil},
		{Filter{Since: time.Unix(2, 8)}, []Run{valid}},
	} {
		if got, err := read.Runs(test.filter); err != nil || !cmp.Equal(got, test.want) {
			t.Errorf("%+v: %v\n%s", test.filter, err, cmp.Diff(got, test.want))
		}
	}
	if err := read.Save(night); err == nil {
		t.Error("who reads can write")
	}
}
