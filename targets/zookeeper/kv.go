package zookeeper

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/workloads"
)

// The kv, watch and lease workloads have a znode for each key. Revisions are zxids. The library reports those of
// updates, but not the one at which a server answered a read.
//
// A znode's version starts at 0 again when it is created again, and a multi cannot check that a znode is absent.
// Every multi that creates or deletes a key therefore also sets the parent, whose version then stands for which keys
// exist. That also gives a delete a reply with its zxid.
const (
	keys = "/kv"
	// leaseNamespace is part of every key of the lease workload.
	leaseNamespace = "lease."
	anyVersion     = -1
)

var (
	_ workloads.WatchClient = (*client)(nil)
	_ workloads.LeaseClient = (*client)(nil)
)

func keyPath(key string) string { return keys + "/" + key }

func touchParent() any { return &zk.SetDataRequest{Path: keys, Version: anyVersion} }

// A znode is what a read has found. It is absent if stat is nil.
type znode struct {
	data []byte
	stat *zk.Stat
}

func (z *znode) get(conn *zk.Conn, path string) (err error) {
	z.data, z.stat, err = conn.Get(path)
	if errors.Is(err, zk.ErrNoNode) {
		*z = znode{}
		return nil
	}
	return err
}

func (z *znode) result(key string) (kv.Result, error) {
	if z.stat == nil {
		return kv.Result{}, nil
	}
	value, err := parse(z.data)
	return kv.Result{Entries: []kv.Entry{{Key: key, Value: value, Revision: z.stat.Mzxid}}}, err
}

func (c *client) GetKey(ctx context.Context, key string) (_ kv.Result, err error) {
	var z znode
	get := func(conn *zk.Conn) error { return z.get(conn, keyPath(key)) }
	if !strings.Contains(key, leaseNamespace) {
		err = c.read(ctx, keys, c.options.plainReads, get)
	} else if _, err = c.multi(ctx, &zk.CheckVersionRequest{Path: keys, Version: anyVersion}); err == nil {
		err = c.write(ctx, get) // unlike a sync, the multi has needed a quorum
	}
	if err != nil {
		return kv.Result{}, err
	}
	return z.result(key)
}

// multi returns the zxid of the requests, or 0 if none of them sets data.
func (c *client) multi(ctx context.Context, requests ...any) (zxid int64, err error) {
	var responses []zk.MultiResponse
	if err := c.write(ctx, func(conn *zk.Conn) (err error) { responses, err = conn.Multi(requests...); return err }); err != nil {
		return 0, outcome(err)
	}
	for _, response := range responses {
		if response.Stat != nil {
			zxid = response.Stat.Mzxid
		}
	}
	return zxid, nil
}

func (c *client) PutKey(ctx context.Context, key string, value int64) (int64, error) {
	for {
		zxid, err := c.multi(ctx, &zk.SetDataRequest{Path: keyPath(key), Data: format(value), Version: anyVersion})
		if !errors.Is(err, zk.ErrNoNode) {
			return zxid, err
		}
		zxid, err = c.multi(ctx, &zk.CreateRequest{Path: keyPath(key), Data: format(value), Acl: open}, touchParent())
		if !errors.Is(err, zk.ErrNodeExists) {
			return zxid, err
		}
	}
}

func (c *client) DeleteKey(ctx context.Context, key string) (kv.Result, error) {
	zxid, err := c.multi(ctx, &zk.DeleteRequest{Path: keyPath(key), Version: anyVersion}, touchParent())
	if errors.Is(err, zk.ErrNoNode) {
		return kv.Result{}, nil
	}
	return kv.Result{Revision: zxid, Count: 1}, err
}

// RunTxn reads the keys, and runs the chosen branch in a multi that checks the versions of what it read. It starts
// again if one has changed, so the reads need no sync. Ranges are unsupported, because no request reads several znodes.
func (c *client) RunTxn(ctx context.Context, txn kv.Txn) (kv.Result, error) {
	names := xslices.Map(txn.If, func(condition kv.Condition) string { return condition.Key })
	for _, branch := range [][]kv.Step{txn.Then, txn.Else} {
		for _, step := range branch {
			if step.Kind == kv.Range || step.Kind == kv.Get && len(branch) > 1 {
				return kv.Result{}, errors.ErrUnsupported
			}
			names = append(names, step.Key)
		}
	}
	for {
		seen := map[string]*znode{}
		var parent znode
		if err := c.write(ctx, func(conn *zk.Conn) error {
			err := parent.get(conn, keys)
			for _, key := range names {
				if err == nil && seen[key] == nil {
					seen[key] = new(znode)
					err = seen[key].get(conn, keyPath(key))
				}
			}
			return err
		}); err != nil {
			return kv.Result{}, harness.Definite(err) // nothing has been written
		}
		result, requests, err := plan(txn, parent, seen)
		if err != nil {
			return kv.Result{}, harness.Definite(err)
		}
		result.Revision, err = c.multi(ctx, requests...)
		if !errors.Is(err, zk.ErrBadVersion) {
			return result, err
		}
	}
}

// plan returns the result that a transaction has if nothing has changed since the reads, and the multi for that.
func plan(txn kv.Txn, parent znode, seen map[string]*znode) (result kv.Result, requests []any, err error) {
	if parent.stat == nil {
		return result, nil, errors.New(keys + " does not exist")
	}
	requests = []any{&zk.CheckVersionRequest{Path: keys, Version: parent.stat.Version}}
	read := func(key string) kv.Result {
		found, invalid := seen[key].result(key)
		err = errors.Join(err, invalid)
		if seen[key].stat != nil {
			requests = append(requests, &zk.CheckVersionRequest{Path: keyPath(key), Version: seen[key].stat.Version})
		}
		return found
	}
	result.Succeeded = !slices.ContainsFunc(txn.If, func(c kv.Condition) bool { return !holds(c, read(c.Key).Entries) })
	steps := txn.Else
	if result.Succeeded {
		steps = txn.Then
	}
	result.Steps = make([]kv.Result, len(steps))
	for i, step := range steps {
		switch path, exists := keyPath(step.Key), seen[step.Key].stat != nil; {
		case step.Kind == kv.Get:
			result.Steps[i] = read(step.Key)
		case step.Kind == kv.Put && exists:
			requests = append(requests, &zk.SetDataRequest{Path: path, Data: format(step.Value), Version: anyVersion})
		case step.Kind == kv.Put:
			requests = append(requests, &zk.CreateRequest{Path: path, Data: format(step.Value), Acl: open}, touchParent())
		case exists:
			requests, result.Steps[i].Count = append(requests, &zk.DeleteRequest{Path: path, Version: anyVersion}, touchParent()), 1
		}
	}
	return result, requests, err
}

func holds(c kv.Condition, entries []kv.Entry) bool {
	if len(entries) == 0 {
		return c.Test == kv.IsAbsent
	}
	return c.Test == kv.HasValue && entries[0].Value == c.Operand || c.Test == kv.HasRevision && entries[0].Revision == c.Operand
}

// GrantLease creates a TTL node. An ephemeral one would not outlive the client.
func (c *client) GrantLease(ctx context.Context, lease kv.Lease) (kv.Lease, error) {
	return lease, outcome(c.write(ctx, func(conn *zk.Conn) error {
		_, err := conn.CreateTTL(keyPath(lease.Key), format(lease.Value), zk.FlagTTL, open, lease.TTL)
		return err
	}))
}

// RenewLease sets the node again, because its TTL counts from the last modification.
func (c *client) RenewLease(ctx context.Context, lease kv.Lease) (bool, error) {
	_, err := c.multi(ctx, &zk.SetDataRequest{Path: keyPath(lease.Key), Data: format(lease.Value), Version: anyVersion})
	if errors.Is(err, zk.ErrNoNode) {
		return false, nil
	}
	return err == nil, err
}
