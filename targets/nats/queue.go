package nats

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// emptyAfter is how long a queue has nothing to give that is said to be empty.
	emptyAfter = 100 * time.Millisecond
	// ackWait is after what time a message is given to another that was not acknowledged.
	ackWait = 2 * time.Second
)

func (c *client) Enqueue(ctx context.Context, name string, element int64) error {
	_, err := c.publish(ctx, queue+"."+name, element, nil)
	return err
}

// Dequeue takes the next message and has its acknowledgement acknowledged, as NATS'
// documentation says for exactly-once consumption. If that fails, another client may get the
// message.
func (c *client) Dequeue(ctx context.Context, name string) (element int64, found bool, err error) {
	consumer, began := strings.ReplaceAll(name, ".", "_"), time.Now()
	taken, err := c.next(ctx, consumer)
	if errors.Is(err, nats.ErrNoResponders) {
		if err := c.consume(ctx, name, consumer); err != nil {
			return 0, false, harness.Definite(err) // nothing was taken
		}
		for taken, err = c.next(ctx, consumer); errors.Is(err, nats.ErrNoResponders) && ctx.Err() == nil; taken, err = c.next(ctx, consumer) {
			pause(ctx) // it has no leader yet
		}
	}
	if err != nil || taken == nil {
		return 0, false, outcome(err)
	}
	if _, err := c.request(ctx, &nats.Msg{Subject: taken.Reply, Data: []byte("+ACK")}); err != nil {
		return 0, false, fmt.Errorf("acknowledge: %s", err) // whatever it says: the message was taken
	}
	if about, err := taken.Metadata(); err == nil && !c.acks.claim(about.Sequence.Stream, began, time.Now()) {
		return 0, false, harness.Definite(errors.New("another client acknowledged the same message meanwhile"))
	}
	element, err = c.codec.Decode(string(taken.Data))
	return element, err == nil, err
}

// pause gives servers some time.
func pause(ctx context.Context) { concurrently.Sleep(ctx, 10*time.Millisecond) }

// next returns a message, or nil if the queue has none.
func (c *client) next(ctx context.Context, consumer string) (*nats.Msg, error) {
	next, err := asking("CONSUMER.MSG.NEXT."+queue+"."+consumer, map[string]any{"batch": 1, "expires": emptyAfter})
	if err != nil {
		return nil, err
	}
	reply, err := c.request(ctx, next)
	if err != nil {
		return nil, err
	}
	switch status := reply.Header.Get("Status"); status {
	case "":
		return reply, nil
	case "404", "408":
		return nil, nil
	default:
		return nil, fmt.Errorf("next message: %s %s", status, reply.Header.Get("Description"))
	}
}

// consume creates the consumer of one queue, unless there is one.
func (c *client) consume(ctx context.Context, name, consumer string) error {
	conn, err := c.connection(ctx)
	if err != nil {
		return err
	}
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	_, err = js.CreateOrUpdateConsumer(ctx, queue, jetstream.ConsumerConfig{
		Durable: consumer, FilterSubject: queue + "." + name, AckPolicy: jetstream.AckExplicitPolicy, AckWait: ackWait,
	})
	return err
}
