package etcd

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/workloads"
)

var (
	_ workloads.WatchClient = (*client)(nil)
	_ workloads.LeaseClient = (*client)(nil)
)

func (c *client) GetKey(ctx context.Context, key string) (kv.Result, error) {
	return c.ReadRange(ctx, kv.Query{Key: key})
}

func (c *client) ReadRange(ctx context.Context, query kv.Query) (kv.Result, error) {
	got, err := c.Get(ctx, query.Key, append(rangeOptions(query), c.reads...)...)
	if err != nil {
		return kv.Result{}, kvOutcome(err)
	}
	return c.rangeResult((*pb.RangeResponse)(got))
}

func rangeOptions(query kv.Query) []clientv3.OpOption {
	options := []clientv3.OpOption{clientv3.WithRev(query.Revision), clientv3.WithLimit(int64(query.Limit))}
	if query.Prefix {
		options = append(options, clientv3.WithPrefix())
	}
	if query.CountOnly {
		options = append(options, clientv3.WithCountOnly())
	}
	return options
}

func (c *client) rangeResult(got *pb.RangeResponse) (kv.Result, error) {
	result := kv.Result{Revision: got.GetHeader().GetRevision(), Count: int(got.GetCount())}
	for _, stored := range got.GetKvs() {
		entry, err := c.entry(stored)
		if err != nil {
			return kv.Result{}, err
		}
		result.Entries = append(result.Entries, entry)
	}
	return result, nil
}

func (c *client) entry(stored *mvccpb.KeyValue) (kv.Entry, error) {
	value, err := c.codec.Decode(string(stored.Value))
	return kv.Entry{Key: string(stored.Key), Value: value, Revision: stored.ModRevision}, err
}

func (c *client) PutKey(ctx context.Context, key string, value int64) (int64, error) {
	put, err := c.Put(leading(ctx), key, c.codec.Encode(value))
	if err != nil {
		return 0, outcome(err)
	}
	return put.Header.Revision, nil
}

func (c *client) DeleteKey(ctx context.Context, key string) (kv.Result, error) {
	deleted, err := c.Delete(leading(ctx), key)
	if err != nil {
		return kv.Result{}, outcome(err)
	}
	return kv.Result{Revision: deleted.Header.Revision, Count: int(deleted.Deleted)}, nil
}

func (c *client) RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error) {
	answer, err := c.Txn(leading(ctx)).If(xslices.Map(txn.If, c.comparison)...).
		Then(xslices.Map(txn.Then, c.operation)...).Else(xslices.Map(txn.Else, c.operation)...).Commit()
	if err != nil {
		return kv.Result{}, kvOutcome(err)
	}
	result := kv.Result{Revision: answer.Header.Revision, Succeeded: answer.Succeeded}
	for _, response := range answer.Responses {
		step := kv.Result{Count: int(response.GetResponseDeleteRange().GetDeleted())}
		if got := response.GetResponseRange(); got != nil {
			if step, err = c.rangeResult(got); err != nil {
				return kv.Result{}, err
			}
		}
		result.Steps = append(result.Steps, step)
	}
	return result, nil
}

func (c *client) comparison(condition kv.Condition) clientv3.Cmp {
	if condition.Test == kv.HasValue {
		return clientv3.Compare(clientv3.Value(condition.Key), "=", c.codec.Encode(condition.Operand))
	}
	return clientv3.Compare(clientv3.ModRevision(condition.Key), "=", condition.Operand) // which is 0 for an absent key
}

func (c *client) operation(step kv.Step) clientv3.Op {
	switch step.Kind {
	case kv.Put:
		return clientv3.OpPut(step.Key, c.codec.Encode(step.Value))
	case kv.Delete:
		return clientv3.OpDelete(step.Key)
	}
	return clientv3.OpGet(step.Key, rangeOptions(step.Query)...)
}

func (c *client) CompactHistory(ctx context.Context, revision int64) error {
	_, err := c.Compact(leading(ctx), revision)
	return kvOutcome(err)
}

func (c *client) GrantLease(ctx context.Context, lease kv.Lease) (kv.Lease, error) {
	granted, err := c.Grant(leading(ctx), int64((lease.TTL+time.Second-1)/time.Second))
	if err != nil {
		return lease, harness.Definite(err) // the key has not been put
	}
	lease.ID, lease.TTL = int64(granted.ID), time.Duration(granted.TTL)*time.Second
	_, err = c.Put(leading(ctx), lease.Key, c.codec.Encode(lease.Value), clientv3.WithLease(granted.ID))
	return lease, outcome(err)
}

func (c *client) RenewLease(ctx context.Context, lease kv.Lease) (bool, error) {
	_, err := c.KeepAliveOnce(leading(ctx), clientv3.LeaseID(lease.ID))
	if errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return false, nil
	}
	return err == nil, outcome(err)
}

// kvOutcome is outcome for a request that names a revision.
func kvOutcome(err error) error {
	switch {
	case errors.Is(err, rpctypes.ErrCompacted):
		return kv.ErrCompacted
	case errors.Is(err, rpctypes.ErrFutureRev):
		return harness.Definite(err)
	}
	return outcome(err)
}
