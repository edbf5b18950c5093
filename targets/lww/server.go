package lww

import (
	"context"
	"errors"
	"log"
	"net"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// A server is a node.
type server struct {
	env    cluster.Env
	others []cluster.Node
	log    *log.Logger
	queues map[cluster.Node]chan entry // to be broadcast

	mu    sync.Mutex
	table *table
	file  *node.Log // entries
	last  int64     // time of the newest entry written here
}

func open(e cluster.Env) (*server, error) {
	s := &server{
		env:    e,
		others: node.Others(e.Place),
		log:    node.Logger(e),
		queues: map[cluster.Node]chan entry{},
		table:  newTable(),
	}
	for _, peer := range s.others {
		s.queues[peer] = make(chan entry, maxQueue)
	}
	file, err := node.OpenLog(e.Disk, "entries", func(text string) error {
		entries, err := parseEntries(strings.Fields(text))
		for _, stored := range entries {
			s.table.merge(stored)
			if stored.node == e.Place.Node { // the clock may have gone back since
				s.last = max(s.last, stored.time)
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	s.file = file
	s.log.Printf("starts with %d entries", len(s.table.entries))
	return s, nil
}

// run serves until ctx ends.
func (s *server) run(ctx context.Context, listener net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	var loops sync.WaitGroup
	for _, peer := range s.others {
		loops.Go(func() { s.broadcast(ctx, peer) })
	}
	loops.Go(func() { s.repair(ctx) })
	err := line.Serve(ctx, listener, s.serve)
	cancel()
	loops.Wait()
	return errors.Join(err, s.file.Close())
}

// serve answers one connection, of a client or a peer.
func (s *server) serve(_ context.Context, conn *line.Conn) {
	conn.Respond(func(request []string) string {
		switch request[0] {
		case "ping":
			return "pong"
		case "merge":
			return s.merged(request[1:])
		case "compare":
			return s.compared(request[1:])
		}
		s.mu.Lock()
		reply := line.Answer(local{s}, request)
		s.mu.Unlock()
		if s.file.Sync() != nil {
			return line.HangUp
		}
		return reply
	})
}

// merge keeps the entries that are newer than the node's own, and returns how
// many; mu is held.
func (s *server) merge(entries ...entry) (taken int, err error) {
	for _, e := range entries {
		if !s.table.merge(e) {
			continue
		}
		taken++
		if err := s.file.Append(e.String()); err != nil {
			return taken, err
		}
	}
	if s.file.Full() {
		return taken, s.file.Replace(func(yield func(string) bool) {
			for _, e := range s.table.entries {
				if !yield(e.String()) {
					return
				}
			}
		})
	}
	return taken, nil
}

// A local is a server as clients see it: line.Store, with mu held.
type local struct{ *server }

func (l local) Get(key string) (value int64, found bool) {
	e, found := l.table.entries[register(key)]
	return e.value, found
}

// Set acknowledges a write whatever becomes of it: if the table holds an entry of
// a faster clock, it is lost at once. The node's own stamps are unique, though.
func (l local) Set(key string, value int64) error {
	l.last = max(l.env.Now().UnixNano(), l.last+1)
	return l.put(entry{register(key), value, l.last, l.env.Place.Node})
}

// SetBoth writes two entries, which spread each for itself.
func (l local) SetBoth(key1 string, value1 int64, key2 string, value2 int64) error {
	return errors.Join(l.Set(key1, value1), l.Set(key2, value2))
}

func (l local) Add(value int64) error { return l.put(element(value)) }

func (l local) Elements() []int64 {
	var elements []int64
	for identity, e := range l.table.entries {
		if strings.HasPrefix(identity, "e/") {
			elements = append(elements, e.value)
		}
	}
	return elements
}

func (l local) put(e entry) error {
	taken, err := l.merge(e)
	if err == nil && taken > 0 { // or else a peer might show a lost write, and then the entry that it was to replace
		l.spread(e)
	}
	return err
}
