package main

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/redis/go-redis/v9"
)

const storeTimeout = 200 * time.Millisecond // for each call

var (
	db  *pgxpool.Pool
	rdb *redis.Client
)

func connect(address string) (err error) {
	if strings.HasPrefix(address, "postgres://") {
		db, err = pgxpool.New(context.Background(), address)
		return err
	}
	rdb = redis.NewClient(&redis.Options{Addr: address, MaxRetries: -1, DialerRetries: 1,
		DialTimeout: storeTimeout, ReadTimeout: storeTimeout, PoolTimeout: storeTimeout})
	return nil
}

func exec(sql string, args ...any) error {
	ctx, cancel := context.WithTimeout(context.Background(), storeTimeout)
	defer cancel()
	_, err := db.Exec(ctx, sql, args...)
	return err
}

func query[T any](sql string, args ...any) (value T, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), storeTimeout)
	defer cancel()
	err = db.QueryRow(ctx, sql, args...).Scan(&value)
	return value, err
}

func retry(attempt func() error) (err error) {
	for range 3 {
		if err = attempt(); err == nil {
			break
		}
	}
	return err
}
