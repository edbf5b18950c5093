package etcd

import (
	"context"
	"errors"
	"fmt"
	"math"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// watchWindow is the smallest flow control window that gRPC accepts. Left to itself, gRPC would buffer megabytes.
const watchWindow = 64 << 10

// A watch is one connection with one watcher. The library's own Watch would buffer without limit and resume by
// itself, which would hide slow readers from the server, and its disconnections from the history.
type watch struct {
	client    *client
	stream    pb.Watch_WatchClient
	cancel    context.CancelFunc
	responses chan *pb.WatchResponse // closed after err is set
	err       error
}

func (c *client) WatchKeys(ctx context.Context, query kv.Query) (kv.Stream, int64, error) {
	lifetime, cancel := context.WithCancel(c.Ctx())
	defer context.AfterFunc(ctx, cancel)()
	w := &watch{client: c, cancel: cancel, responses: make(chan *pb.WatchResponse)}
	created, err := w.create(lifetime, query)
	if err != nil {
		cancel()
		return nil, 0, harness.Definite(err) // a watch changes nothing
	}
	go w.receive(lifetime)
	return w, created.Header.Revision, nil
}

func (w *watch) create(ctx context.Context, query kv.Query) (created *pb.WatchResponse, err error) {
	request := &pb.WatchCreateRequest{Key: []byte(query.Key), StartRevision: query.Revision, ProgressNotify: true}
	if query.Prefix {
		request.RangeEnd = []byte(clientv3.GetPrefixRangeEnd(query.Key))
	}
	config := configuration("")
	config.Endpoints, config.DialOptions = w.client.Endpoints(), append(config.DialOptions, grpc.WithInitialWindowSize(watchWindow))
	connection, err := clientv3.New(config)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = connection.Close() }) // nothing is left to send
	if w.stream, err = pb.NewWatchClient(connection.ActiveConnection()).Watch(ctx, grpc.MaxCallRecvMsgSize(math.MaxInt32)); err != nil {
		return nil, err
	}
	if err := w.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: request}}); err != nil {
		return nil, err
	}
	created, err = w.stream.Recv()
	if err == nil && (!created.Created || created.Canceled) {
		err = fmt.Errorf("the watch was not created: %s", created.CancelReason)
	}
	return created, err
}

func (w *watch) receive(ctx context.Context) {
	defer close(w.responses)
	for w.err == nil {
		var response *pb.WatchResponse
		response, w.err = w.stream.Recv()
		if w.err == nil {
			select {
			case w.responses <- response:
			case <-ctx.Done():
				w.err = errors.New("the watch was closed")
			}
		}
	}
}

func (w *watch) Next(ctx context.Context) (kv.Batch, error) {
	select {
	case <-ctx.Done():
		return kv.Batch{}, ctx.Err()
	case response, open := <-w.responses:
		if !open {
			return kv.Batch{}, w.err
		}
		return w.batch(response)
	}
}

func (w *watch) batch(response *pb.WatchResponse) (batch kv.Batch, err error) {
	switch {
	case response.CompactRevision != 0:
		return kv.Batch{Compacted: response.CompactRevision}, nil
	case response.Canceled:
		return batch, fmt.Errorf("the server canceled the watch: %s", response.CancelReason)
	case len(response.Events) == 0:
		return kv.Batch{Progress: response.Header.Revision}, nil
	}
	for _, event := range response.Events {
		entry := kv.Entry{Key: string(event.Kv.Key), Revision: event.Kv.ModRevision, Deleted: true}
		if event.Type != mvccpb.DELETE {
			if entry, err = w.client.entry(event.Kv); err != nil {
				return kv.Batch{}, err
			}
		}
		batch.Events = append(batch.Events, entry)
	}
	return batch, nil
}

func (w *watch) RequestProgress(context.Context) error {
	return w.stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
}

func (w *watch) Close() error {
	w.cancel()
	return nil
}
