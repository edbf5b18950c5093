package main

import (
	"context"
	"crypto/rand"
	"net/http"
	"time"

	"github.com/redis/go-redis/v9"
)

func readLikes(r *http.Request) (int64, error) {
	likes, err := rdb.Get(r.Context(), "likes").Int64()
	if err == redis.Nil {
		return 0, nil
	}
	return likes, err
}

func addLikes(r *http.Request) (any, error) {
	ctx := context.Background()
	switch stage("get-then-set") {
	case "right":
		return nil, rdb.IncrBy(ctx, "likes", number(r, "n")).Err()
	case "partial": // the lock expires, so that a crashed replica cannot block the others
		token := rand.Text()
		for !rdb.SetNX(ctx, "likes:lock", token, 500*time.Millisecond).Val() {
			if r.Context().Err() != nil {
				return nil, errRejected
			}
			time.Sleep(10 * time.Millisecond)
		}
		defer rdb.Eval(ctx, deleteIfOwner, []string{"likes:lock"}, token)
	}
	likes, err := readLikes(r)
	if err != nil {
		return nil, errRejected
	}
	return nil, rdb.Set(ctx, "likes", likes+number(r, "n"), 0).Err()
}
