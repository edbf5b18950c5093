package raftredis

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"
	"github.com/syndtr/goleveldb/leveldb/storage"
	"github.com/syndtr/goleveldb/leveldb/util"
)

// A crashable is a disk in memory that knows how much of each file was synced.
type crashable struct {
	storage.Storage
	mu    sync.Mutex
	files map[storage.FileDesc]*crashableFile
}

type crashableFile struct {
	storage.Writer
	disk   *crashable
	data   []byte
	synced int
}

func newCrashable() *crashable {
	return &crashable{Storage: storage.NewMemStorage(), files: map[storage.FileDesc]*crashableFile{}}
}

func (d *crashable) Create(name storage.FileDesc) (storage.Writer, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	writer, err := d.Storage.Create(name)
	if err != nil {
		return nil, err
	}
	d.files[name] = &crashableFile{Writer: writer, disk: d}
	return d.files[name], nil
}

func (f *crashableFile) Write(data []byte) (int, error) {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.data = append(f.data, data...)
	return f.Writer.Write(data)
}

func (f *crashableFile) Sync() error {
	f.disk.mu.Lock()
	defer f.disk.mu.Unlock()
	f.synced = len(f.data)
	return nil
}

// crash returns a copy of the disk, in which damage has replaced the unsynced end of each file.
func (d *crashable) crash(t fatal, damage func(unsynced []byte) []byte) storage.Storage {
	t.Helper()
	d.mu.Lock()
	defer d.mu.Unlock()
	after := storage.NewMemStorage()
	names, err := d.List(storage.TypeAll)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		file := d.files[name]
		writer, err := after.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		data := bytes.Clone(file.data)
		_, err = writer.Write(append(data[:file.synced], damage(data[file.synced:])...))
		if err := errors.Join(err, writer.Close()); err != nil {
			t.Fatal(err)
		}
	}
	manifest, err := d.GetMeta()
	if err == nil {
		err = after.SetMeta(manifest)
	}
	if err != nil {
		t.Fatal(err)
	}
	return after
}

// keeping returns damage that keeps each block of 64 bytes with a probability, in percent. A lost
// block reads as zeros, unless no later one is kept.
func keeping(percent int, seed uint64) func([]byte) []byte {
	const block = 64
	return func(unsynced []byte) []byte {
		random, end := rand.New(rand.NewPCG(seed, 0)), 0
		for from := 0; from < len(unsynced); from += block {
			to := min(from+block, len(unsynced))
			if random.IntN(100) < percent {
				end = to
			} else {
				clear(unsynced[from:to])
			}
		}
		return unsynced[:end]
	}
}

// flush moves all changes to synced tables.
func flush(t fatal, m *machine) {
	t.Helper()
	if err := m.db.CompactRange(util.Range{}); err != nil {
		t.Fatal(err)
	}
}

// A journal of several blocks loses a part of its first. The entries in the others must not count.
func TestHoleInJournal(t *testing.T) {
	disk := newCrashable()
	before := open(t, disk)
	var log []*hraft.Log
	for i := range 100 {
		request := []string{"SET", strconv.Itoa(i), strings.Repeat("x", 1000)}
		log = append(log, &hraft.Log{Index: uint64(i + 1), Data: entry(time.Now(), request)})
		before.Apply(log[i])
	}
	after := open(t, disk.crash(t, func(unsynced []byte) []byte {
		if len(unsynced) > 0 {
			clear(unsynced[4096:8192])
		}
		return unsynced
	}))
	for _, entry := range log {
		after.Apply(entry)
	}
	if dump(t, after) != dump(t, before) {
		t.Error("the log did not restore the entries in the hole")
	}
}

func TestClosedJournalIsSynced(t *testing.T) {
	disk, name := newCrashable(), storage.FileDesc{Type: storage.TypeJournal, Num: 1}
	journal, err := orderedJournals{disk}.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	written, err := journal.Write([]byte("batch"))
	if err := errors.Join(err, journal.Close()); err != nil {
		t.Fatal(err)
	}
	if got := disk.files[name].synced; got != written {
		t.Errorf("%d of %d bytes are synced", got, written)
	}
}

// On a real disk, CURRENT still names the manifest of a store that was emptied.
func TestDamagedDirectory(t *testing.T) {
	files, err := openFiles(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = files.Close() })
	before := open(t, files)
	before.Apply(&hraft.Log{Index: 1, Data: entry(time.Now(), []string{"SET", "k", "1"})})
	flush(t, before)
	tables, err := files.List(storage.TypeTable)
	if err != nil || len(tables) == 0 {
		t.Fatalf("tables: %v, %v", tables, err)
	}
	if err := errors.Join(before.Close(), files.Remove(tables[0])); err != nil {
		t.Fatal(err)
	}
	if after := open(t, files); after.applied != 0 || dump(t, after) != "" {
		t.Errorf("the state is that of entry %d, want an empty one", after.applied)
	}
}
