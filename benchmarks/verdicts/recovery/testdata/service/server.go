package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
)

const (
	slowStart    = 2 * time.Second
	slowAnswer   = 300 * time.Millisecond // longer than a client's first timeout
	storeTimeout = time.Second
	longSilence  = 10 * time.Second
)

type server struct {
	defect wire.Defect
	active atomic.Bool
	store  *store
	kept   chan net.Conn // the one connection of wire.Waits, while it is idle
}

func record(entry wire.Entry) {
	if entry.Time.IsZero() {
		entry.Time = time.Now()
	}
	must(json.NewEncoder(os.Stderr).Encode(entry))
}

func serve(defect wire.Defect) {
	record(wire.Entry{Event: wire.Started})
	s := &server{defect: defect, store: openStore(), kept: make(chan net.Conn, 1)}
	restarts := s.store.countStart()
	switch {
	case defect.After == wire.EveryRestart && restarts > 0, defect.After == wire.FirstRestart && restarts == 1:
		s.trigger()
	case defect.After == wire.Reconnection:
		go watchStore(s.trigger)
	case defect.Manner == wire.Waits:
		conn, err := (&net.Dialer{KeepAlive: -1}).Dial("tcp", *upstream)
		must(err)
		s.kept <- conn
	}
	if s.now(wire.Slow) {
		time.Sleep(slowStart)
	}
	listener, err := net.Listen("tcp", *address)
	must(err)
	for {
		conn, err := listener.Accept()
		must(err)
		go s.handle(conn)
	}
}

func (s *server) now(manner wire.Manner) bool { return s.active.Load() && s.defect.Manner == manner }

func (s *server) trigger() {
	s.active.Store(true)
	record(wire.Entry{Event: wire.Began, Manner: s.defect.Manner})
	if s.defect.For > 0 {
		time.AfterFunc(s.defect.For, func() {
			s.active.Store(false)
			record(wire.Entry{Event: wire.Ended})
		})
	}
}

func (s *server) handle(conn net.Conn) {
	defer conn.Close()
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		kind, _, _ := strings.Cut(lines.Text(), " ")
		answer := s.answer(kind, lines.Text())
		switch {
		case kind == "ping":
		case wire.Proper(answer):
			record(wire.Entry{Event: wire.Served, Kind: kind})
		default:
			record(wire.Entry{Event: wire.Unserved, Kind: kind})
		}
		if answer != "" {
			fmt.Fprintln(conn, answer)
		}
	}
}

// answer returns "" for a request that is never answered.
func (s *server) answer(kind, request string) string {
	switch {
	case s.now(wire.Loads), s.now(wire.Refuses) && kind == "cas":
		return "fail"
	case kind == "ping":
		return "ok"
	case s.now(wire.Hangs):
		return ""
	case s.now(wire.Slow):
		time.Sleep(slowAnswer)
	}
	switch {
	case *name == "n1":
		return s.store.apply(request)
	case s.defect.Manner == wire.Waits:
		return s.askPatiently(request)
	}
	return askStore(request)
}

func askStore(request string) string {
	ctx, cancel := context.WithTimeout(context.Background(), storeTimeout)
	defer cancel()
	answer, err := wire.Ask(ctx, *upstream, request)
	if err != nil {
		return "unknown"
	}
	return answer
}

func (s *server) askPatiently(request string) string {
	select {
	case <-time.After(storeTimeout):
		return "fail"
	case conn := <-s.kept:
		sent := time.Now()
		answer, err := wire.Exchange(conn, request)
		must(err)
		if time.Since(sent) > longSilence {
			record(wire.Entry{Time: sent, Event: wire.Began, Manner: wire.Waits})
			record(wire.Entry{Event: wire.Ended})
		}
		s.kept <- conn
		return answer
	}
}

// watchStore pings the store for ever, and reports each answer that ends a long silence.
func watchStore(reconnected func()) {
	heard := time.Now()
	for range time.Tick(pause) {
		if askStore("ping") != "ok" {
			continue
		}
		if time.Since(heard) > longSilence {
			reconnected()
		}
		heard = time.Now()
	}
}
