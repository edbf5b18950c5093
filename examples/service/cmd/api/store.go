package main

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	queryTimeout = 300 * time.Millisecond
	lease        = time.Second
	lockRetry    = 5 * time.Millisecond
)

var (
	errMissing  = errors.New("no such key")
	errMismatch = errors.New("the key has another value")
	errExpired  = errors.New("the lock has expired")
)

// A store keeps registers in the database, and caches their values.
type store struct {
	db              *pgxpool.Pool
	cache           sync.Map // from a key to its entry
	fallBackToCache bool
}

type entry struct {
	version int64
	value   string
}

func (s *store) exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	return s.db.Exec(ctx, sql, args...)
}

func (s *store) createTable() error {
	_, err := s.exec(context.Background(), `CREATE TABLE IF NOT EXISTS registers (
		key text PRIMARY KEY, value text, version bigint NOT NULL DEFAULT 0, owner text, expires timestamptz)`)
	return err
}

// get always asks the database for the version, but transfers the value only if the cache lacks it.
func (s *store) get(ctx context.Context, key string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	stored, isCached := s.cache.Load(key)
	cached, _ := stored.(entry)
	var current entry
	err := s.db.QueryRow(ctx, `SELECT version, CASE WHEN version = $2 THEN '' ELSE value END
		FROM registers WHERE key = $1 AND version > 0`, key, cached.version).Scan(&current.version, &current.value)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return "", errMissing
	case err != nil && isCached && s.fallBackToCache:
		return cached.value, nil
	case err != nil:
		return "", err
	case current.version == cached.version:
		return cached.value, nil
	}
	s.cache.Store(key, current)
	return current.value, nil
}

// put sets a key under its lock. Unless expected is empty, the key must have that value.
func (s *store) put(ctx context.Context, key, expected, value string) error {
	owner := rand.Text()
	if err := s.lock(ctx, key, owner); err != nil {
		return err
	}
	defer s.unlock(key, owner)
	if expected != "" {
		current, err := s.get(ctx, key)
		if err != nil && !errors.Is(err, errMissing) {
			return err
		}
		if current != expected {
			return errMismatch
		}
	}
	// The lease may have passed to another server meanwhile, so the update checks the owner.
	updated, err := s.exec(ctx, `UPDATE registers SET value = $3, version = version + 1 WHERE key = $1 AND owner = $2`, key, owner, value)
	if err == nil && updated.RowsAffected() == 0 {
		return errExpired
	}
	return err
}

// lock waits until the key's lock is free or has expired, and takes it.
func (s *store) lock(ctx context.Context, key, owner string) error {
	for {
		taken, err := s.exec(ctx, `INSERT INTO registers (key, owner, expires) VALUES ($1, $2, now() + $3)
			ON CONFLICT (key) DO UPDATE SET owner = $2, expires = now() + $3
			WHERE registers.owner IS NULL OR registers.expires < now()`, key, owner, lease)
		if err != nil || taken.RowsAffected() == 1 {
			return err
		}
		time.Sleep(lockRetry)
	}
}

func (s *store) unlock(key, owner string) {
	_, _ = s.exec(context.Background(), `UPDATE registers SET owner = NULL WHERE key = $1 AND owner = $2`, key, owner) // Otherwise it expires.
}
