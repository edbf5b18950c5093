package main

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"time"
)

const nextInSecond = `local n = redis.call("INCR", KEYS[1]) redis.call("EXPIRE", KEYS[1], 2) return n`

var latestSecond atomic.Int64

func newOrderNumber(r *http.Request) (any, error) {
	if stage("expiring-sequence") == "right" {
		return rdb.Incr(r.Context(), "orders").Result()
	}
	// An order number is the current second, followed by a sequence number within it.
	second := time.Now().Unix()
	if stage("expiring-sequence") == "partial" {
		second = max(second, latestSecond.Load()) // never follow the clock backwards
		latestSecond.Store(second)
	}
	n, err := rdb.Eval(r.Context(), nextInSecond, []string{fmt.Sprint("orders:", second)}).Int64()
	return second*100_000 + n, err
}
