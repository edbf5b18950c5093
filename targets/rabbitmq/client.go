package rabbitmq

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"sync"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/workloads"
)

// A client is each of the clients that it can be:
//
//	Queue   durable queues of persistent messages; publishers wait for a confirm, and who takes a
//	        message acknowledges it with that
//	Lock    a queue with one message, which its holder has taken and not acknowledged: the
//	        semaphore of https://www.rabbitmq.com/blog/2014/02/19/distributed-semaphores-with-rabbitmq
type client struct {
	Options
	cluster cluster.Cluster
	node    cluster.Node
	codec   harness.ValueCodec

	mu      sync.Mutex
	session *session // nil until the first call
	closed  bool
}

var (
	_ workloads.QueueClient = (*client)(nil)
	_ workloads.LockClient  = (*client)(nil)
)

// open is Target.Open. It does not connect.
func (o Options) open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	return &client{Options: o, cluster: c, node: node}, nil
}

// Close makes a call that hangs return.
func (c *client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.session != nil {
		c.session.close()
	}
	return nil
}

// present returns the client's session, or nil if that is over.
func (c *client) present() *session {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == nil || c.session.channel.IsClosed() {
		return nil
	}
	return c.session
}

// connected returns the client's session, or a new one if that is over. Nothing has been asked
// for if it fails, so its errors are definite.
func (c *client) connected(ctx context.Context) (*session, error) {
	if s := c.present(); s != nil {
		return s, nil
	}
	s, err := connect(ctx, c.cluster, c.node)
	if err != nil {
		return nil, harness.Definite(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != nil {
		c.session.close()
	}
	c.session = s
	if c.closed {
		s.close()
		return nil, harness.Definite(net.ErrClosed)
	}
	return s, nil
}

// UsePayloads implements harness.PayloadClient.
func (c *client) UsePayloads(workload string, codec harness.ValueCodec) error {
	c.codec = codec
	return capability.CheckPayloads(workload, codec, harness.MaxValueSize, "queue")
}

func (c *client) Enqueue(ctx context.Context, queue string, element int64) error {
	s, err := c.connected(ctx)
	if err != nil {
		return err
	}
	defer s.until(ctx)()
	if err := s.declare(ctx, queue, c.arguments()); err != nil {
		return err
	}
	return s.publish(ctx, queue, []byte(c.codec.Encode(element)))
}

func (c *client) Dequeue(ctx context.Context, queue string) (element int64, found bool, err error) {
	s, err := c.connected(ctx)
	if err != nil {
		return 0, false, err
	}
	defer s.until(ctx)()
	if err := s.declare(ctx, queue, c.arguments()); err != nil {
		return 0, false, err
	}
	message, found, err := s.channel.Get(queue, true)
	if err != nil || !found {
		return 0, false, err
	}
	element, err = c.codec.Decode(string(message.Body))
	return element, true, err
}

func (c *client) Acquire(ctx context.Context, lock string) (token int64, acquired bool, err error) {
	s, err := c.connected(ctx)
	if err != nil {
		return 0, false, err
	}
	defer s.until(ctx)()
	if err := s.furnish(ctx, lock, c.arguments()); err != nil {
		return 0, false, harness.Definite(fmt.Errorf("create %s: %w", lock, cmp.Or(ctx.Err(), err)))
	}
	message, found, err := s.channel.Get(lock, false)
	if found {
		s.held[lock] = message.DeliveryTag
	}
	return 0, found, err
}

// Release gives the message back. The server does not answer that, but carries out what a channel
// asks for in order, so it is done when the next answer is there. Whose session is over holds
// nothing any more.
func (c *client) Release(ctx context.Context, lock string) (released bool, err error) {
	s := c.present()
	if s == nil {
		return false, nil
	}
	tag, held := s.held[lock]
	if !held {
		return false, nil
	}
	defer s.until(ctx)()
	delete(s.held, lock)
	if err := s.channel.Reject(tag, true); err != nil {
		return false, err
	}
	_, err = s.channel.QueueDeclarePassive(lock, true, false, false, false, nil)
	return err == nil, err
}

// A session is a connection to one server, with one channel.
type session struct {
	link       net.Conn
	connection *amqp.Connection
	channel    *amqp.Channel
	returned   chan amqp.Return  // messages for which there was no queue
	known      map[string]bool   // queues that exist
	held       map[string]uint64 // the messages of locks, by their delivery tags
}

func connect(ctx context.Context, c cluster.Cluster, node cluster.Node) (*session, error) {
	link, err := c.Dial(ctx, c.ClientAddress(node, ""))
	if err != nil {
		return nil, err
	}
	s := &session{link: link, known: map[string]bool{}, held: map[string]uint64{}}
	defer s.until(ctx)()
	s.connection, err = amqp.Open(link, amqp.Config{SASL: []amqp.Authentication{&amqp.PlainAuth{Username: "guest", Password: "guest"}}, Vhost: "/"})
	if err == nil {
		s.channel, err = s.connection.Channel()
	}
	if err == nil {
		s.returned = s.channel.NotifyReturn(make(chan amqp.Return, 1))
		err = s.channel.Confirm(false)
	}
	if err != nil {
		s.close()
		return nil, cmp.Or(ctx.Err(), err)
	}
	return s, nil
}

// close ends the session at once, and the calls that wait for the server.
func (s *session) close() { s.link.Close() }

// until has the session end with ctx, unless done is called before: the client's calls know no
// context.
func (s *session) until(ctx context.Context) (done func()) {
	stop := context.AfterFunc(ctx, s.close)
	return func() { stop() }
}

// declare creates a queue unless it exists. Its errors are definite: nobody has used the queue yet.
func (s *session) declare(ctx context.Context, queue string, arguments amqp.Table) error {
	if s.known[queue] {
		return nil
	}
	if _, err := s.channel.QueueDeclare(queue, true, false, false, false, arguments); err != nil {
		return harness.Definite(fmt.Errorf("declare %s: %w", queue, cmp.Or(ctx.Err(), err)))
	}
	s.known[queue] = true
	return nil
}

// publish returns when the message is the server's to keep.
func (s *session) publish(ctx context.Context, queue string, body []byte) error {
	const mandatory = true // or a message for which there is no queue is confirmed, too
	confirm, err := s.channel.PublishWithDeferredConfirm("", queue, mandatory, false, amqp.Publishing{DeliveryMode: amqp.Persistent, Body: body})
	if err != nil {
		return err
	}
	confirmed, err := confirm.WaitContext(ctx)
	switch {
	case err != nil:
		return err
	case len(s.returned) > 0: // which comes before the confirm
		<-s.returned
		delete(s.known, queue)
		return harness.Definite(fmt.Errorf("queue %s no longer exists", queue))
	case !confirmed:
		return errors.New("the broker did not confirm the message")
	}
	return nil
}

// furnish creates a lock's queue, and puts its one message there, unless another client has done
// that. Nobody else declares the queue with the same expiry, and the server refuses another one.
func (s *session) furnish(ctx context.Context, lock string, arguments amqp.Table) error {
	if s.known[lock] {
		return nil
	}
	const hour = 3_600_000 // milliseconds without use
	arguments = maps.Clone(arguments)
	arguments[amqp.QueueTTLArg] = hour + rand.Int64N(1<<31)
	channel, err := s.connection.Channel() // the refusal closes it, and who closes one gives back what he holds
	if err != nil {
		return err
	}
	defer channel.Close()
	_, err = channel.QueueDeclare(lock, true, false, false, false, arguments)
	if refused, ok := errors.AsType[*amqp.Error](err); ok && refused.Code == amqp.PreconditionFailed {
		err = nil
	} else if err == nil {
		err = s.publish(ctx, lock, nil)
	}
	s.known[lock] = err == nil
	return err
}
