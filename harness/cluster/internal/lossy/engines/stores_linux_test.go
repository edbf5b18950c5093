package engines

import (
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/bbolt"
	_ "modernc.org/sqlite"
)

// A store is a database.
type store interface {
	// commit atomically sets one key and deletes another.
	commit(key string, value []byte, deleted string) error
	// load runs the engine's own integrity check and returns all pairs.
	load() (map[string][]byte, error)
}

// An engine opens a store in a directory, with syncing on or off.
type engine struct {
	open func(dir string, sync bool) (store, error)
	// mayLose is how many of the last commits the engine does not promise to keep.
	mayLose int
}

var engines = map[string]engine{
	"sqlite-wal":          {open: sqlite("wal", "full")},
	"sqlite-truncate":     {open: sqlite("truncate", "full")},
	"sqlite-delete-extra": {open: sqlite("delete", "extra")},
	// Deleting the journal is the commit, and only synchronous=EXTRA syncs the directory after it.
	"sqlite-delete": {open: sqlite("delete", "full"), mayLose: 1},
	"bbolt":         {open: openBolt},
	"pebble":        {open: openPebble},
}

type sqliteStore struct {
	db      *sql.DB
	wal     bool
	commits int
}

func sqlite(journal, synchronous string) func(string, bool) (store, error) {
	return func(dir string, sync bool) (store, error) {
		level := "off"
		if sync {
			level = synchronous
		}
		db, err := sql.Open("sqlite", filepath.Join(dir, "db"))
		if err != nil {
			return nil, err
		}
		db.SetMaxOpenConns(1)
		_, err = db.Exec(fmt.Sprintf(`pragma synchronous=%s; pragma page_size=512; pragma auto_vacuum=full;
			pragma journal_mode=%s; create table if not exists pairs(key text primary key, value blob)`, level, journal))
		return &sqliteStore{db: db, wal: journal == "wal"}, err
	}
}

func (s *sqliteStore) commit(key string, value []byte, deleted string) error {
	tx, err := s.db.Begin()
	if err != nil {
		return err
	}
	_, inserting := tx.Exec("insert into pairs values(?, ?)", key, value)
	_, deleting := tx.Exec("delete from pairs where key = ?", deleted)
	if err := errors.Join(inserting, deleting, tx.Commit()); err != nil {
		return err
	}
	s.commits++
	if s.wal && s.commits%2 == 0 { // truncates the log without syncing it
		_, err = s.db.Exec("pragma wal_checkpoint(truncate)")
	}
	return err
}

func (s *sqliteStore) load() (map[string][]byte, error) {
	var integrity string
	if err := s.db.QueryRow("pragma integrity_check").Scan(&integrity); err != nil || integrity != "ok" {
		return nil, fmt.Errorf("integrity check: %q, %v", integrity, err)
	}
	rows, err := s.db.Query("select key, value from pairs")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	pairs := map[string][]byte{}
	for rows.Next() {
		var key string
		var value []byte
		if err := rows.Scan(&key, &value); err != nil {
			return nil, err
		}
		pairs[key] = value
	}
	return pairs, rows.Err()
}

type boltStore struct{ db *bbolt.DB }

var bucket = []byte("pairs")

func openBolt(dir string, sync bool) (store, error) {
	db, err := bbolt.Open(filepath.Join(dir, "db"), 0o600, &bbolt.Options{NoSync: !sync, NoGrowSync: !sync})
	return boltStore{db}, err
}

func (s boltStore) commit(key string, value []byte, deleted string) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists(bucket)
		if err != nil {
			return err
		}
		return errors.Join(b.Put([]byte(key), value), b.Delete([]byte(deleted)))
	})
}

func (s boltStore) load() (map[string][]byte, error) {
	pairs := map[string][]byte{}
	return pairs, s.db.View(func(tx *bbolt.Tx) (err error) {
		for found := range tx.Check() {
			err = errors.Join(err, found)
		}
		b := tx.Bucket(bucket)
		if err != nil || b == nil {
			return err
		}
		return b.ForEach(func(key, value []byte) error {
			pairs[string(key)] = slices.Clone(value)
			return nil
		})
	})
}

type pebbleStore struct {
	db    *pebble.DB
	write *pebble.WriteOptions
}

type quietLogger struct{ pebble.Logger }

func (quietLogger) Infof(string, ...any) {}

func openPebble(dir string, sync bool) (store, error) {
	// A small memtable makes flushes, compactions and recycled logs frequent.
	db, err := pebble.Open(dir, &pebble.Options{MemTableSize: 32 << 10, Logger: quietLogger{pebble.DefaultLogger}})
	return pebbleStore{db, &pebble.WriteOptions{Sync: sync}}, err
}

func (s pebbleStore) commit(key string, value []byte, deleted string) error {
	batch := s.db.NewBatch()
	return errors.Join(batch.Set([]byte(key), value, nil), batch.Delete([]byte(deleted), nil), batch.Commit(s.write))
}

func (s pebbleStore) load() (map[string][]byte, error) {
	if err := s.db.CheckLevels(nil); err != nil {
		return nil, err
	}
	iterator, err := s.db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	pairs := map[string][]byte{}
	for iterator.First(); iterator.Valid(); iterator.Next() {
		pairs[string(iterator.Key())] = slices.Clone(iterator.Value())
	}
	return pairs, iterator.Close()
}
