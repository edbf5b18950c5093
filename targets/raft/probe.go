package raft

import (
	"context"
	"fmt"
	"strings"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// progress identifies the commands that a store has applied. It is the first line of a snapshot.
type progress struct {
	index uint64 // of the last command
	hash  uint64 // of all commands, their indices and their replies
}

const progressFormat = "applied %d %x"

func (p *progress) advance(entry *hraft.Log, reply string) {
	p.index = entry.Index
	p.hash = consensus.FoldText(consensus.FoldText(consensus.Fold(p.hash, entry.Index), entry.Data), reply)
}

func (p *progress) parse(line string) bool {
	if !strings.HasPrefix(line, "applied ") {
		return false
	}
	_, err := fmt.Sscanf(line, progressFormat, &p.index, &p.hash)
	return err == nil
}

// probe returns the index of the last command, and a hash of all commands and of the state.
func (s *store) probe() (applied, hash uint64) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.progress.index, consensus.Fold(s.progress.hash, s.state.hash()+s.keys.hash())
}

// hash sums the hashes of all items, so the order of map iteration does not matter.
//

func (s state) hash() (sum uint64) {
	for key, value := range s.values {
		sum += consensus.Fold(consensus.FoldText(1, key), uint64(value))
	}
	for key, payload := range s.payloads {
		sum += consensus.Fold(consensus.FoldText(2, key), uint64(len(payload)))
	}
	for element := range s.elements {
		sum += consensus.Fold(3, uint64(element))
	}
	for queue, elements := range s.queues {
		h := consensus.FoldText(4, queue)
		for _, element := range elements {
			h = consensus.Fold(h, uint64(element))
		}
		sum += h
	}
	for lock, holder := range s.holders {
		sum += consensus.Fold(consensus.FoldText(5, lock), uint64(holder))
	}
	return sum
}

func askState(ctx context.Context, c cluster.Cluster, node cluster.Node) (string, error) {
	reply, err := line.Ask(ctx, c, node, "state")
	return strings.Join(reply, " "), err
}
