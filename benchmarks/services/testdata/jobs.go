package main

import "net/http"

const (
	pushAndMark = `redis.call("SET", KEYS[2], 1) return redis.call("RPUSH", KEYS[1], ARGV[1])`
	pushOnce    = `if redis.call("EXISTS", KEYS[2]) == 1 then return 0 end ` + pushAndMark
)

func enqueue(r *http.Request) (any, error) {
	ctx, queue, job := r.Context(), "jobs:"+r.PathValue("queue"), r.PathValue("job")
	marker := queue + ":pushed:" + job
	return nil, retry(func() error {
		switch stage("retried-push") {
		case "bug":
			return rdb.RPush(ctx, queue, job).Err()
		case "partial":
			if rdb.Exists(ctx, marker).Val() == 1 {
				return nil // an earlier attempt got through
			}
			return rdb.Eval(ctx, pushAndMark, []string{queue, marker}, job).Err()
		}
		return rdb.Eval(ctx, pushOnce, []string{queue, marker}, job).Err()
	})
}

func dequeue(r *http.Request) (any, error) {
	return rdb.LPop(r.Context(), "jobs:"+r.PathValue("queue")).Int64()
}
