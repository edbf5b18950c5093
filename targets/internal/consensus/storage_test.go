package consensus

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	hraft "github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// A log that is opened again is what it was, wherever its node was killed: without the line
// that was being written, and no other.
func TestStorageReopened(t *testing.T) {
	dir := t.TempDir()
	disk := env.OfProcess(cluster.Place{Data: dir}).Disk
	file := filepath.Join(dir, logFile)
	rapid.Check(t, func(t *rapid.T) {
		os.Remove(file)
		s, err := openStorage(disk)
		if err != nil {
			t.Fatal(err)
		}
		plain, last := hraft.NewInmemStore(), uint64(0)
		for range rapid.IntRange(0, 20).Draw(t, "steps") {
			steps := []string{"append", "vote", "replace", "kill"}
			first, _ := plain.FirstIndex()
			if first > 0 { // raft deletes nothing but what is there
				steps = append(steps, "compact", "truncate")
			}
			switch rapid.SampledFrom(steps).Draw(t, "step") {
			case "append":
				var entries []*hraft.Log
				for range rapid.IntRange(1, 3).Draw(t, "entries") {
					last++
					entries = append(entries, &hraft.Log{Index: last, Term: rapid.Uint64().Draw(t, "term"), Type: hraft.LogBarrier, Data: rapid.SliceOf(rapid.Byte()).Draw(t, "data")})
				}
				err = errors.Join(plain.StoreLogs(entries), s.StoreLogs(entries))
			case "compact":
				to := rapid.Uint64Range(first, last).Draw(t, "to")
				err = errors.Join(plain.DeleteRange(first, to), s.DeleteRange(first, to))
			case "truncate":
				from := rapid.Uint64Range(first, last).Draw(t, "from")
				err = errors.Join(plain.DeleteRange(from, last), s.DeleteRange(from, last))
				last = from - 1
			case "vote":
				term, name := rapid.Uint64().Draw(t, "term"), []byte(rapid.StringN(1, 9, -1).Draw(t, "name"))
				err = errors.Join(plain.SetUint64([]byte(votedIn), term), s.SetUint64([]byte(votedIn), term), plain.Set([]byte(votedFor), name), s.Set([]byte(votedFor), name))
			case "replace":
				err = s.file.Replace(s.all)
			case "kill":
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if half, openErr := os.OpenFile(file, os.O_APPEND|os.O_WRONLY, 0); openErr == nil {
					half.WriteString(`entry 7 7 0 "half`)
					half.Close()
				}
				if s, openErr := openStorage(disk); openErr != nil {
					t.Fatal(openErr)
				} else {
					same(t, plain, s.InmemStore, last)
					defer s.Close()
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			same(t, plain, s.InmemStore, last)
		}
		s.Close()
	})
}

func same(t *rapid.T, want, got *hraft.InmemStore, last uint64) {
	contents := func(s *hraft.InmemStore) (all []any) {
		first, _ := s.FirstIndex()
		end, _ := s.LastIndex()
		term, _ := s.GetUint64([]byte(votedIn))
		candidate, _ := s.Get([]byte(votedFor))
		all = append(all, first, end, term, string(candidate))
		for index := range last + 1 {
			var entry hraft.Log
			err := s.GetLog(index, &entry)
			all = append(all, err == nil, entry.Term, entry.Type, string(entry.Data))
		}
		return all
	}
	if diff := cmp.Diff(contents(want), contents(got)); diff != "" {
		t.Fatal(diff)
	}
}

// A hookedDisk calls deleting after a deletion was written.
type hookedDisk struct {
	cluster.Disk
	deleting func()
}

func (d hookedDisk) Open(name string, flags int) (cluster.File, error) {
	file, err := d.Disk.Open(name, flags)
	return &hookedFile{file, d}, err
}

type hookedFile struct {
	cluster.File
	disk hookedDisk
}

func (f *hookedFile) Write(p []byte) (int, error) {
	if strings.Contains(string(p), " delete ") {
		defer f.disk.deleting()
	}
	return f.File.Write(p)
}

// Raft appends while it compacts, and the new file has that, too.
func TestStoredWhileReplaced(t *testing.T) {
	var s *storage
	var storing sync.WaitGroup
	disk := hookedDisk{env.OfProcess(cluster.Place{Data: t.TempDir()}).Disk, func() {
		storing.Go(func() {
			if err := s.StoreLog(&hraft.Log{Index: 3}); err != nil {
				t.Error(err)
			}
		})
	}}
	s, err := openStorage(disk)
	if err != nil {
		t.Fatal(err)
	}
	err = s.StoreLogs([]*hraft.Log{{Index: 1}, {Index: 2}})
	for err == nil && !s.file.Full() {
		err = s.file.Append(numberLine(votedIn, 1))
	}
	err = errors.Join(err, s.DeleteRange(1, 1))
	storing.Wait()
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	again, err := openStorage(disk)
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if err := again.GetLog(3, new(hraft.Log)); err != nil {
		t.Errorf("the entry that was stored meanwhile: %v", err)
	}
}

// Behind a leader's snapshot, indices are missing. None of them is the last one, or raft would
// not start again; and the trace says what the snapshot has.
func TestBehindASnapshot(t *testing.T) {
	e := env.OfProcess(cluster.Place{Node: "n1", Data: t.TempDir()})
	for range 2 {
		disk, err := Open(e, func([]byte) string { return "" })
		if err != nil {
			t.Fatal(err)
		}
		if last, _ := disk.store.LastIndex(); last > 0 && disk.store.GetLog(last, new(hraft.Log)) != nil {
			t.Errorf("the last entry, %d, is missing", last)
		}
		taken, _ := disk.snapshots.Create(1, 9, 2, hraft.Configuration{}, 1, nil)
		err = errors.Join(
			disk.store.StoreLogs([]*hraft.Log{{Index: 1, Term: 1}, {Index: 2, Term: 1}}), taken.Close(),
			disk.store.StoreLogs([]*hraft.Log{{Index: 10, Term: 2}}), disk.store.DeleteRange(10, 10), disk.Close())
		if err != nil {
			t.Fatal(err)
		}
	}
	steps, err := ReplicatedLog.Read(e.Place.Data)
	if !slices.Contains(steps, history.Step{Type: history.Compacted, Term: 2, Index: 9}) {
		t.Errorf("%v, %v", steps, err)
	}
}

// Raft stores its term again as it starts, where a failing disk must not end its caller.
func TestKnownTerm(t *testing.T) {
	s, err := openStorage(env.OfProcess(cluster.Place{Data: t.TempDir()}).Disk)
	if err := errors.Join(err, s.SetUint64([]byte(currentTerm), 7), s.Close()); err != nil {
		t.Fatal(err)
	}
	if err := s.SetUint64([]byte(currentTerm), 7); err != nil {
		t.Error(err)
	}
}

func TestCompactingAnEmptyLog(t *testing.T) {
	s, err := openStorage(env.OfProcess(cluster.Place{Data: t.TempDir()}).Disk)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.DeleteRange(0, 97); err != nil {
		t.Fatal(err)
	}
	if last, err := s.LastIndex(); last != 0 || err != nil {
		t.Errorf("the last index is %d (%v), want 0", last, err)
	}
}
