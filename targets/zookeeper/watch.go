package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// A watch follows one znode with one-time watches, which the library sets again after it has reconnected. A trigger has
// no data, so an event is what the next read finds, and the changes in between are missed.
type watch struct {
	client  *client
	key     string
	last    kv.Entry
	trigger <-chan zk.Event // nil if the znode must be read
}

// WatchKeys supports neither prefixes, which need the persistent watches that the library lacks, nor a start revision.
func (c *client) WatchKeys(ctx context.Context, query kv.Query) (kv.Stream, int64, error) {
	if query.Prefix || query.Revision != 0 {
		return nil, 0, errors.ErrUnsupported
	}
	w := &watch{client: c, key: query.Key}
	if err := w.read(ctx, c.options.plainReads); err != nil {
		return nil, 0, harness.Definite(err) // a watch changes nothing
	}
	return w, 0, nil
}

// read updates last and sets a watch. After an error, it has changed nothing.
func (w *watch) read(ctx context.Context, plain bool) error {
	var z znode
	var trigger <-chan zk.Event
	if err := w.client.read(ctx, keys, plain, func(conn *zk.Conn) (err error) {
		for exists := true; exists && err == nil; {
			z.data, z.stat, trigger, err = conn.GetW(keyPath(w.key))
			if !errors.Is(err, zk.ErrNoNode) {
				return err
			}
			z = znode{}
			exists, _, trigger, err = conn.ExistsW(keyPath(w.key))
		}
		return err
	}); err != nil {
		return err
	}
	found, err := z.result(w.key)
	if err != nil {
		return err
	}
	w.last, w.trigger = kv.Entry{Key: w.key, Deleted: true}, trigger
	if len(found.Entries) > 0 {
		w.last = found.Entries[0]
	}
	return nil
}

func (w *watch) Next(ctx context.Context) (kv.Batch, error) {
	for previous := w.last; w.last == previous; {
		if w.trigger != nil {
			select {
			case <-ctx.Done():
				return kv.Batch{}, ctx.Err()
			case event := <-w.trigger:
				w.trigger = nil
				if event.Type == zk.EventNotWatching {
					return kv.Batch{}, fmt.Errorf("the watch is gone: %w", event.Err)
				}
			}
		}
		if err := w.read(ctx, true); err != nil {
			return kv.Batch{}, cmp.Or(ctx.Err(), err)
		}
	}
	return kv.Batch{Events: []kv.Entry{w.last}}, nil
}

// Close does nothing, because the library cannot remove a watch. It ends when it triggers, or with the session.
func (*watch) Close() error { return nil }
