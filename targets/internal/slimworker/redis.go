//go:build !rashomon_slim || rashomon_redis

package main

import "github.com/rashomon-io/rashomon/targets/redis"

func init() {
	add("redis", redis.Choices, redis.ParseOptions, redis.Target, nil)
}
