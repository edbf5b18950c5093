package main

import (
	"net/http"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

type cachedPrice struct {
	value int64
	at    time.Time
}

var lastPrices sync.Map // from key to cachedPrice

func readPrice(r *http.Request) (any, error) {
	key := "price:" + r.PathValue("key")
	value, err := rdb.Get(r.Context(), key).Int64()
	if err == nil {
		lastPrices.Store(key, cachedPrice{value, time.Now()})
	} else if entry, ok := lastPrices.Load(key); ok && err != redis.Nil {
		cached, policy := entry.(cachedPrice), stage("cache-fallback")
		if policy == "bug" || policy == "partial" && time.Since(cached.at) < 150*time.Millisecond {
			return cached.value, nil // Redis is unavailable, so serve the last known price
		}
	}
	return value, err
}

func writePrice(r *http.Request) (any, error) {
	return nil, rdb.Set(r.Context(), "price:"+r.PathValue("key"), number(r, "value"), 0).Err()
}
