package nemesis

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Disks suffer what was asked for, and all is well at the end, also where an action fails.
// A replay does the same again.
func TestDisks(t *testing.T) {
	for word, want := range map[string]string{
		"powerloss:leader":       "n1 unsynced n1 torn",
		"powerloss:leader:torn":  "n1 torn",
		"eio:leader:sync-errors": "n1  n1 sync-errors",
		"enospc:n2":              "n2  n2 full",
		"slowdisk:leader":        "n1  n1 slow-syncs",
		"bitflip:n3":             "n3 flipped",
		"bitflip:n3:snapshots":   "n3 flipped/snapshots",
		"wipe:n3":                "n3 wiped",
		"truncate:n3":            "n3 truncated",
		"rollback:n3":            "n1 saved n2 saved n3 saved n4 saved n5 saved n3 rolled-back",
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			if err := parse(t, word, time.Second).Play(t.Context(), f.stage(12*time.Second, 1)); err != nil {
				t.Fatal(err)
			}
			harmed := slices.Sorted(slices.Values(f.harmed))
			for _, one := range slices.Compact(slices.Clone(harmed)) {
				if !strings.Contains(want, one) {
					t.Errorf("%s: %s", word, one)
				}
			}
			if left := f.unhealed(); len(left) > 0 || f.count(history.Inject) < 8 || len(harmed) < 8 {
				t.Errorf("%s: not healed: %v; %v", word, left, f.told())
			}
			again, err := Replay(f.events)
			if err != nil {
				t.Fatal(err)
			}
			g := newFake(5)
			if err := again.Play(t.Context(), g.stage(12*time.Second, 2)); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(harmed, slices.Sorted(slices.Values(g.harmed))); diff != "" { // those of several nodes come in any order
				t.Errorf("%s, replayed: %s", word, diff)
			}

			f = newFake(5)
			harms := 0
			f.fails = func(action string) error {
				if !strings.HasPrefix(action, "harm") || strings.HasSuffix(f.harmed[len(f.harmed)-1], string(cluster.Saved)) {
					return nil
				}
				if harms++; harms == 1 {
					return errors.New("no answer")
				}
				return nil
			}
			if err := parse(t, word, time.Second).Play(t.Context(), f.stage(3*time.Second, 1)); err != nil || len(f.unhealed()) > 0 {
				t.Errorf("%s, which fails: %v, not healed: %v", word, err, f.unhealed())
			}
		})
	}
}

// A fault of files that no victim has did not happen. One of files that some have did, and excuses these.
func TestFilesThatAreMissing(t *testing.T) {
	for word, happens := range map[string]bool{"bitflip:n2:snapshots": false, "truncate:n1,n2:snapshots": true} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			f.fails = func(action string) error {
				if action == "harm n2" {
					return errors.New("no such file")
				}
				return nil
			}
			if err := parse(t, word, time.Second).Play(t.Context(), f.stage(3*time.Second, 1)); err != nil || len(f.unhealed()) > 0 {
				t.Errorf("%s: %v, not healed: %v", word, err, f.unhealed())
			}
			told := strings.Join(f.told(), "\n")
			if f.count(history.Inject) > 0 != happens || f.count(history.Trouble) > 0 == happens || !strings.Contains(told, "no such file") {
				t.Errorf("%s:\n%s", word, told)
			}
		})
	}
}

// A disk has one trouble at a time: what is reported of it is what it has.
func TestOneTroubleOfADisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		wantHealed(t, f, Script{
			{Fault: parse(t, "eio:n1:sync-errors", 0), For: 2 * time.Second},
			{Fault: parse(t, "slowdisk:n1", 0), At: time.Second, For: 2 * time.Second},
			{Fault: parse(t, "enospc:n1,n2", 0), At: 1500 * time.Millisecond, For: 2 * time.Second},
		}.Play(t.Context(), f.stage(4*time.Second, 1)))
		wantEvents(t, f,
			"0s inject eio sync-errors [n1]",
			"1s skip slowdisk [n1] no node is available for this fault: n1 already has a disk fault (eio)",
			"1.5s inject enospc [n2]",
			"2s heal eio sync-errors [n1]",
			"3.5s heal enospc [n2]",
		)
	})
}

// What leaves a minority of good disks is never done by chance, and "all" is kind.
func TestGentleDisks(t *testing.T) {
	for _, f := range []*Family{&eio, &enospc, &bitFlip, &truncate, &rollback} {
		for _, s := range f.Shapes {
			if hit := s.Choose(cluster.Names(5)); len(hit.Nodes) > 2 {
				t.Errorf("%s %s hits %v", f.Name, s.Name, hit.Nodes)
			}
		}
		if strings.Contains(parse(t, "all", 0).Name(), f.Name) {
			t.Errorf("all has %s", f.Name)
		}
	}
}
