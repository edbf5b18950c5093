package main

import (
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/records"
)

var bucket = []byte("state")

// A backend is a bbolt file, and a batch of changes that are not yet in it. It is not safe for concurrent use.
type backend struct {
	db *bolt.DB
	// batch has nil for a deleted key.
	batch map[string]*string
}

func openBackend(path string) *backend {
	check(records.Rewrite(path))
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Second})
	check(err)
	check(db.Update(func(tx *bolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	return &backend{db: db, batch: map[string]*string{}}
}

func (b *backend) get(key string) (value string, found bool) {
	if changed, ok := b.batch[key]; ok {
		if changed == nil {
			return "", false
		}
		return *changed, true
	}
	check(b.db.View(func(tx *bolt.Tx) error {
		data := tx.Bucket(bucket).Get([]byte(key))
		value, found = string(data), data != nil
		return nil
	}))
	return value, found
}

func (b *backend) put(key, value string) { b.batch[key] = &value }

func (b *backend) delete(key string) { b.batch[key] = nil }

// commit makes the whole batch durable, or none of it.
func (b *backend) commit() {
	if len(b.batch) == 0 {
		return
	}
	check(b.db.Update(func(tx *bolt.Tx) error {
		for key, value := range b.batch {
			if value == nil {
				check(tx.Bucket(bucket).Delete([]byte(key)))
			} else {
				check(tx.Bucket(bucket).Put([]byte(key), []byte(*value)))
			}
		}
		return nil
	}))
	clear(b.batch)
}

// all commits the batch, and returns every key and value.
func (b *backend) all() map[string]string {
	b.commit()
	pairs := map[string]string{}
	check(b.db.View(func(tx *bolt.Tx) error {
		return tx.Bucket(bucket).ForEach(func(key, value []byte) error {
			pairs[string(key)] = string(value)
			return nil
		})
	}))
	return pairs
}
