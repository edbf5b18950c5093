package raft

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// kvVerb starts the requests of the kv, watch and lease workloads. Inputs and outputs are those of histories:
//
//	kv KIND INPUT    ok OUTPUT | compacted | expired
//	kv watch INPUT   ok OUTPUT, and then see serveWatch
const kvVerb = "kv"

// serveKV answers a request. It returns false if the connection is to be closed.
func (s *server) serveKV(ctx context.Context, conn *line.Conn, words []string) bool {
	// Starting this goroutine with the node would change the simulated runs of all other workloads.
	s.expiring.Do(func() { s.background.Go(func() { s.expireLeases(ctx) }) })
	r, err := parseKV(words)
	switch {
	case err != nil:
		return conn.Send(line.Refused(err.Error())) == nil
	case r.Kind == kv.Watch:
		s.store.serveWatch(ctx, conn, r.Query)
		return false
	case r.Kind == kv.Events:
		return conn.Send(line.Refused("no watch is open")) == nil
	}
	isRead := kvop.IsRead(r.Step)
	reply := s.answer(ctx, words, isRead)
	if s.options.Bug == pagedRange && r.Kind == kv.Range && r.Query == (kv.Query{Key: r.Key, Prefix: true}) {
		reply = joinPages(r, reply, s.answer(ctx, words, isRead))
	}
	return conn.Send(reply) == nil
}

// answer returns the reply to a request that starts with kvVerb or expireVerb.
func (k *keyspace) answer(words []string) string {
	if words[0] == expireVerb && len(words) == 3 {
		k.expire(words[1], words[2])
		return "ok"
	}
	r, err := parseKV(words)
	if err != nil {
		return line.Refused(err.Error())
	}
	reply, err := k.execute(r)
	switch {
	case errors.Is(err, kv.ErrCompacted):
		return "compacted"
	case errors.Is(err, errExpired):
		return "expired"
	case err != nil:
		return line.Refused(err.Error())
	}
	return "ok " + reply.Value(r).String()
}
