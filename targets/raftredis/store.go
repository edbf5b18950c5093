package raftredis

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"
	"github.com/syndtr/goleveldb/leveldb"
	leveldberrors "github.com/syndtr/goleveldb/leveldb/errors"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/storage"
)

// openFiles opens the files of a store in a directory, or in memory if the directory is "".
func openFiles(directory string) (storage.Storage, error) {
	if directory == "" {
		return storage.NewMemStorage(), nil
	}
	files, err := storage.OpenFile(directory, false)
	if err != nil {
		return nil, fmt.Errorf("open state in %s: %w", directory, err)
	}
	return files, nil
}

// openStore opens a LevelDB that holds a prefix of the batches that were written to it, whatever a
// crash has left of its files.
//
// By default, LevelDB skips a damaged part of its journal and applies the batches after it, which
// gives a state that never existed. A damaged store is therefore emptied, and Raft rebuilds the
// state from its snapshot and log.
func openStore(files storage.Storage, logger hclog.Logger) (*leveldb.DB, error) {
	files = orderedJournals{files}
	options := &opt.Options{Strict: opt.StrictAll, DisableLargeBatchTransaction: true}
	db, err := leveldb.Open(files, options)
	if !leveldberrors.IsCorrupted(err) {
		return db, err
	}
	logger.Warn("rebuilding the state from the snapshot and the log", "reason", err)
	if err := removeStore(files); err != nil {
		return nil, err
	}
	return leveldb.Open(files, options)
}

// removeStore removes the manifests first, so that the store stays damaged if it is interrupted.
func removeStore(files storage.Storage) error {
	for _, types := range []storage.FileType{storage.TypeManifest, storage.TypeAll} {
		found, err := files.List(types)
		if err != nil {
			return err
		}
		for _, file := range found {
			if err := files.Remove(file); err != nil {
				return err
			}
		}
	}
	return nil
}

// orderedJournals syncs a journal when LevelDB moves on to the next one. Otherwise a power loss
// could take the end of one journal and leave the next, and LevelDB would not notice the gap.
type orderedJournals struct{ storage.Storage }

func (s orderedJournals) Create(file storage.FileDesc) (storage.Writer, error) {
	writer, err := s.Storage.Create(file)
	if err != nil || file.Type != storage.TypeJournal {
		return writer, err
	}
	return syncOnClose{writer}, nil
}

type syncOnClose struct{ storage.Writer }

func (w syncOnClose) Close() error { return errors.Join(w.Sync(), w.Writer.Close()) }
