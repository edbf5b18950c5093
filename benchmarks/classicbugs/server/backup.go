package main

import (
	"bufio"
	"io"
	"log"
	"net"
	"sync"
	"time"
)

// heartbeat is how often a node sends something to its backup at least.
const heartbeat = 100 * time.Millisecond

// With -backup, a node executes a change only after the next node has confirmed a notice of it, as in
// synchronous replication. The primary is this node's side of that.
var primary primaryState

type primaryState struct {
	mu     sync.Mutex
	backup *connection // nil while there is none
}

// attach makes a connection from another node that of the backup.
func (s *primaryState) attach(c *connection) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backup != nil {
		_ = s.backup.Close() // the backup has given it up
	}
	s.backup = c
}

// confirmed sends a notice to the backup, and reports whether that has confirmed it.
func (s *primaryState) confirmed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backup == nil {
		return false
	}
	_, err := s.backup.exchange("notice")
	if err != nil {
		_ = s.backup.Close() // the backup connects again
		s.backup = nil
	}
	return err == nil
}

func (s *primaryState) sendHeartbeats() {
	for range time.Tick(heartbeat) {
		s.confirmed()
	}
}

// backUp confirms the notices of another node, and connects again when that has been silent for too long.
func backUp(address string) {
	for ; ; time.Sleep(heartbeat) {
		conn, err := dial(address)
		if err != nil {
			continue
		}
		_, err = io.WriteString(conn, "backup\n")
		for notices := bufio.NewReader(conn); err == nil; {
			if *bug != "no-read-timeout" {
				check(conn.SetReadDeadline(time.Now().Add(heartbeat + 2*timeout)))
			}
			if _, err = notices.ReadString('\n'); err == nil {
				_, err = io.WriteString(conn, "confirmed\n")
			}
		}
		log.Printf("lost the primary: %v", err)
		_ = conn.Close() // nothing more is expected of it
	}
}

// dial connects without keepalive probes, as most languages do by default.
func dial(address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: timeout, KeepAlive: -1}).Dial("tcp", address)
}
