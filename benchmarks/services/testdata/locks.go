package main

import "net/http"

const deleteIfOwner = `if redis.call("GET", KEYS[1]) == ARGV[1] then return redis.call("DEL", KEYS[1]) end return 0`

func acquire(r *http.Request) (any, error) {
	return conditional(rdb.SetNX(r.Context(), "lock:"+r.PathValue("key"), r.PathValue("owner"), 0).Result())
}

func release(r *http.Request) (any, error) {
	ctx, key, owner := r.Context(), "lock:"+r.PathValue("key"), r.PathValue("owner")
	checked := func() (bool, error) { return rdb.Eval(ctx, deleteIfOwner, []string{key}, owner).Bool() }
	if stage("unchecked-release") == "right" {
		return conditional(checked())
	}
	if stage("unchecked-release") == "bug" { // only the holder calls release, so a plain DEL will do
		return nil, retry(func() error { return rdb.Del(ctx, key).Err() })
	}
	err := rdb.Del(ctx, key).Err()
	if err != nil {
		_, err = checked() // by now, the lock may have another holder
	}
	return nil, err
}
