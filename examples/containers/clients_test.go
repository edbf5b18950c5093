package containers_test

import (
	"context"
	"errors"
	"strconv"

	"github.com/redis/go-redis/v9"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/rashomon-io/rashomon/rashomontest"
)

type etcdClient struct{ *clientv3.Client }

func dialEtcd(_ context.Context, address string) (rashomontest.Client, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, Logger: zap.NewNop()})
	return etcdClient{client}, err
}

func (c etcdClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	reply, err := c.Get(ctx, key)
	if err != nil || len(reply.Kvs) == 0 {
		return 0, false, err
	}
	value, err = strconv.ParseInt(string(reply.Kvs[0].Value), 10, 64)
	return value, true, err
}

func (c etcdClient) Write(ctx context.Context, key string, value int64) error {
	_, err := c.Put(ctx, key, strconv.FormatInt(value, 10))
	return err
}

type redisClient struct{ client *redis.Client }

func dialRedis(_ context.Context, address string) (rashomontest.Client, error) {
	// A retry could apply a write twice.
	return redisClient{redis.NewClient(&redis.Options{Addr: address, MaxRetries: -1, ContextTimeoutEnabled: true})}, nil
}

func (c redisClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	value, err = c.client.Get(ctx, key).Int64()
	if errors.Is(err, redis.Nil) {
		return 0, false, nil
	}
	return value, err == nil, err
}

func (c redisClient) Write(ctx context.Context, key string, value int64) error {
	err := c.client.Set(ctx, key, value, 0).Err()
	if redis.HasErrorPrefix(err, "READONLY") { // A replica has refused it.
		return rashomontest.Definite(err)
	}
	return err
}

func (c redisClient) Close() error { return c.client.Close() }
