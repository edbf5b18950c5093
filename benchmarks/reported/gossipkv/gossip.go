package main

import (
	"encoding/json"
	"log"

	"github.com/hashicorp/memberlist"
)

const maxQueued = 4096

// gossip is the memberlist.Delegate. It broadcasts changes, and repairs lost ones when nodes exchange their whole state.
type gossip struct {
	store *store
	queue memberlist.TransmitLimitedQueue
}

// A change is the broadcast of one entry. It replaces a queued one with the same key.
type change struct {
	key     string
	message []byte
}

func (c change) Name() string                          { return c.key }
func (c change) Message() []byte                       { return c.message }
func (c change) Invalidates(memberlist.Broadcast) bool { return false } // the queue compares names
func (c change) Finished()                             {}

func (g *gossip) broadcast(entries []entry) {
	for _, e := range entries {
		g.queue.QueueBroadcast(change{key: e.Key, message: encode([]entry{e})})
	}
	if g.queue.NumQueued() > maxQueued {
		g.queue.Prune(maxQueued)
	}
}

func (g *gossip) NodeMeta(int) []byte { return nil }

func (g *gossip) GetBroadcasts(overhead, limit int) [][]byte {
	return g.queue.GetBroadcasts(overhead, limit)
}

func (g *gossip) NotifyMsg(message []byte) { g.broadcast(g.store.merge(decode(message))) }

func (g *gossip) LocalState(bool) []byte { return encode(g.store.all()) }

func (g *gossip) MergeRemoteState(state []byte, _ bool) { g.broadcast(g.store.merge(decode(state))) }

func encode(entries []entry) []byte {
	data, err := json.Marshal(entries)
	check(err)
	return data
}

func decode(data []byte) []entry {
	var entries []entry
	if err := json.Unmarshal(data, &entries); err != nil {
		log.Printf("ignoring a peer's message: %v", err)
		return nil
	}
	return entries
}
