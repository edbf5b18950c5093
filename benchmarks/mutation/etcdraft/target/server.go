package target

import (
	"bufio"
	"context"
	"net"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	tickInterval = 50 * time.Millisecond
	// peerTimeout limits a dial or a write to a peer.
	peerTimeout = time.Second
	// queueLength limits the events that wait for the replica, and the messages that wait for each peer.
	queueLength = 256
	// messagesPerTick limits the rate of messages to each peer. If a follower rejects every append,
	// each heartbeat starts another endless exchange, which would take minutes to simulate.
	messagesPerTick = 150
)

// A server connects a replica to the network and the clock. Only the goroutine in run uses the replica.
type server struct {
	env     cluster.Env
	replica *replica
	events  chan func()
	peers   map[uint64]chan pb.Message
	workers sync.WaitGroup
}

// run is the node. It returns when ctx ends or the disk fails.
func run(ctx context.Context, env cluster.Env) error {
	settings, err := parseSettings(env.Place.Settings)
	if err != nil {
		return err
	}
	s := &server{env: env, events: make(chan func(), queueLength), peers: map[uint64]chan pb.Message{}}
	defer s.workers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	send := func(m pb.Message) { s.send(ctx, m) }
	if s.replica, err = openReplica(nodeID(env.Place.Node), founders(env.Place), settings, env.Disk, env.Log, send); err != nil {
		return err
	}
	defer s.replica.close()
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	s.workers.Go(func() { s.accept(ctx, listener) })

	ticker := time.NewTicker(tickInterval)
	defer ticker.Stop()
	for {
		if err := s.replica.process(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			s.replica.tick()
		case event := <-s.events:
			event()
			for range len(s.events) {
				(<-s.events)()
			}
		}
	}
}

// founders returns the initial members, or nil if this node is going to join them.
func founders(place cluster.Place) (ids []uint64) {
	for node := range place.Peers {
		if place.Members == nil || slices.Contains(place.Members, node) {
			ids = append(ids, nodeID(node))
		}
	}
	if !slices.Contains(ids, nodeID(place.Node)) {
		return nil
	}
	slices.Sort(ids)
	return ids
}

// post passes an event to the replica's goroutine.
func (s *server) post(ctx context.Context, event func()) {
	select {
	case s.events <- event:
	case <-ctx.Done():
	}
}

func (s *server) accept(ctx context.Context, listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		s.workers.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			in := bufio.NewReader(conn)
			switch greeting, _ := in.ReadByte(); greeting {
			case peerGreeting:
				s.servePeer(ctx, in)
			case clientGreeting:
				s.serveClient(ctx, in, conn)
			}
		})
	}
}

func (s *server) servePeer(ctx context.Context, in *bufio.Reader) {
	for {
		var m pb.Message
		if frame, err := readFrame(in); err != nil || m.Unmarshal(frame) != nil {
			return
		}
		// Step only rejects messages that may as well have been lost.
		s.post(ctx, func() { _ = s.replica.Step(m) })
	}
}

func (s *server) serveClient(ctx context.Context, in *bufio.Reader, conn net.Conn) {
	responses := make(chan response, 1)
	respond := func(r response) { responses <- r }
	for {
		frame, err := readFrame(in)
		if err != nil {
			return
		}
		req, err := decodeRequest(frame)
		if err != nil {
			return
		}
		s.post(ctx, func() { s.replica.submit(req, respond) })
		select {
		case <-ctx.Done():
			return
		case r := <-responses:
			if _, err := conn.Write(appendFrame(nil, r.encode())); err != nil {
				return
			}
		}
	}
}

// send queues a message for its peer, or drops it if the queue is full.
func (s *server) send(ctx context.Context, m pb.Message) {
	queue, started := s.peers[m.To]
	if !started {
		queue = make(chan pb.Message, queueLength)
		s.peers[m.To] = queue
		s.workers.Go(func() { s.transmit(ctx, m.To, queue) })
	}
	select {
	case queue <- m:
	default:
		s.replica.reportDelivery(m.To, m.Type == pb.MsgSnap, false)
	}
}

// transmit writes queued messages to a peer. It never sends a message twice, which would duplicate a proposal.
func (s *server) transmit(ctx context.Context, to uint64, queue chan pb.Message) {
	link := link{network: s.env.Network, address: s.env.Place.Peers[nodeName(to)]}
	defer link.close()
	var frames []byte
	count, since := 0, time.Now()
	for {
		if count >= messagesPerTick {
			time.Sleep(tickInterval - min(tickInterval, time.Since(since)))
			count, since = 0, time.Now()
		}
		frames = frames[:0]
		hasSnapshot := false
		for len(frames) == 0 || len(queue) > 0 && count < messagesPerTick {
			select {
			case <-ctx.Done():
				return
			case m := <-queue:
				payload, _ := m.Marshal() // Marshaling a Message cannot fail.
				frames, hasSnapshot = appendFrame(frames, payload), hasSnapshot || m.Type == pb.MsgSnap
				count++
			}
		}
		if err := link.write(ctx, frames); err != nil || hasSnapshot {
			s.post(ctx, func() { s.replica.reportDelivery(to, hasSnapshot, err == nil) })
		}
	}
}

// A link is a connection to a peer that is dialed on demand and closed after an error.
type link struct {
	network cluster.Network
	address string
	conn    net.Conn
}

func (l *link) write(ctx context.Context, frames []byte) error {
	if l.conn == nil {
		ctx, cancel := context.WithTimeout(ctx, peerTimeout)
		defer cancel()
		conn, err := l.network.Dial(ctx, l.address)
		if err != nil {
			return err
		}
		l.conn, frames = conn, append([]byte{peerGreeting}, frames...)
	}
	err := l.conn.SetWriteDeadline(time.Now().Add(peerTimeout))
	if err == nil {
		_, err = l.conn.Write(frames)
	}
	if err != nil {
		l.close()
	}
	return err
}

func (l *link) close() {
	if l.conn != nil {
		_ = l.conn.Close()
		l.conn = nil
	}
}
