package paxos

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

const (
	// giveUp is when no further round of a request begins. It may wait as long for
	// others on the same key.
	giveUp     = 500 * time.Millisecond
	maxBackoff = 100 * time.Millisecond
)

// A proposer decides what clients ask for.
type proposer struct {
	options   Options
	log       *log.Logger
	self      cluster.Node
	nodes     []cluster.Node // all, by name
	quorum    *quorum
	registers sync.Map // of *register, by key
}

// A register is what a proposer knows of a key. It belongs to who holds the turn.
type register struct {
	turn    chan struct{} // full while a request is being decided
	highest int64         // ballot heard of
	decided state         // by this proposer, last
	next    int64         // ballot that was promised by those who accepted that, or 0
}

// decide carries out a client's request and returns the reply. It logs
//
//	prepared KEY at BALLOT              between the phases of a round
//	decided KEY at BALLOT, rounds: N
//	gave up KEY, rounds: N
func (p *proposer) decide(ctx context.Context, request []string) string {
	if reply := line.Answer(state{}, request); strings.HasPrefix(reply, "refused") {
		return reply
	}
	began, key := time.Now(), registerOf(request)
	known, _ := p.registers.LoadOrStore(key, &register{turn: make(chan struct{}, 1), decided: state{}})
	r := known.(*register)
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-time.After(giveUp):
		return line.Refused("timed out behind other requests for this key")
	}

	changedBy := changedBy(p.self)
	proposed := map[int64]string{} // replies to the changes that may be in effect, by ballot
	rounds := 0
	for ctx.Err() == nil && time.Since(began) < giveUp {
		rounds++
		round := time.Now()
		if ballot, found, ok := p.prepare(ctx, key, r); ok {
			p.log.Printf("prepared %s at %d", key, ballot)
			next := maps.Clone(found)
			reply, done := proposed[found[changedBy]]
			if !done {
				reply = line.Answer(next, request)
			}
			if !maps.Equal(next, found) {
				next[changedBy] = ballot
				proposed[ballot] = reply
			}
			if p.accept(ctx, key, r, ballot, next) {
				p.log.Printf("decided %s at %d, rounds: %d", key, ballot, rounds)
				return reply
			}
		}
		p.backOff(rounds, time.Since(round))
	}
	p.log.Printf("gave up %s, rounds: %d", key, rounds)
	if len(proposed) > 0 {
		return "failed the proposal may still be chosen"
	}
	return line.Refused(fmt.Sprintf("no majority in %d rounds", rounds))
}

// prepare is the first phase of a round. It returns the ballot, and the state to change.
func (p *proposer) prepare(ctx context.Context, key string, r *register) (ballot int64, found state, ok bool) {
	if r.next > 0 {
		ballot, r.next = r.next, 0
		return ballot, r.decided, true
	}
	ballot = p.after(r.highest)
	promises := p.ask(ctx, r, ballot, fmt.Sprintf("prepare %s %d", key, ballot))
	highest, text := int64(0), nothing
	for _, promise := range promises {
		if accepted, err := line.Numbers(promise[1:2]); err == nil && accepted[0] > highest {
			highest, text = accepted[0], promise[2]
		}
	}
	if p.options.bug == ownValue {
		return ballot, r.decided, promises != nil
	}
	err := json.Unmarshal([]byte(text), &found)
	return ballot, found, promises != nil && err == nil
}

// after returns the node's first ballot above another: no two nodes have one in common.
func (p *proposer) after(ballot int64) int64 {
	nodes := int64(len(p.nodes))
	return (ballot/nodes+1)*nodes + int64(slices.Index(p.nodes, p.self))
}

// accept is the second phase, and reports whether the state is decided.
func (p *proposer) accept(ctx context.Context, key string, r *register, ballot int64, next state) bool {
	promised := ballot
	if p.options.Leader {
		promised = p.after(ballot)
	}
	text, err := json.Marshal(next)
	if err != nil || p.ask(ctx, r, promised, fmt.Sprintf("accept %s %d %d %s", key, ballot, promised, text)) == nil {
		return false
	}
	r.decided = next
	if p.options.Leader {
		r.next = promised
	}
	return true
}

// ask returns what a majority answers that grants the request; nil if there is none.
func (p *proposer) ask(ctx context.Context, r *register, ballot int64, request string) [][]string {
	granted, higher := p.quorum.ask(ctx, strings.Fields(request))
	r.highest = max(r.highest, ballot, higher)
	return granted
}

// backOff gives way to others after a round that failed, for some of the time that rounds
// take.
func (p *proposer) backOff(rounds int, took time.Duration) {
	if p.options.backoff != none {
		time.Sleep(rand.N(min(max(took, time.Millisecond)<<min(rounds, 5), maxBackoff)))
	}
}
