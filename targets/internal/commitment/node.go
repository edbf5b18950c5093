package commitment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// A Protocol is how participants come to one decision.
type Protocol interface {
	// Coordinate is the coordinator's part, of a transaction that has its locks. It returns
	// Committed or Aborted, or anything else if this node will not learn what is decided.
	Coordinate(context.Context, Transaction) State
	// Resolve is called again and again while this participant has voted yes and hears
	// nothing more of a transaction.
	Resolve(context.Context, Transaction)
	// Answer answers a request that not all protocols have.
	Answer(ctx context.Context, request []string) string
}

// A Node serves clients and other nodes:
//
//	ping                              pong
//	transact BATCH NUMBER NODE…       committed | aborted; a node after "!" must vote no
//	decisions BATCH                   decisions NUMBER STATE MICROSECONDS…
//	txn STEP KEY V…                   seen WORD…; see package line
//	transfer FROM TO AMOUNT           ok | insufficient
//	balances COUNT                    balances B…
//
//	work NAME STEP KEY V…             seen WORD…
//	release NAME                      state STATE
//	prepare TRANSACTION               state prepared | state aborted
//	commit NAME, abort NAME           state STATE
//
// Three-phase commit says can-commit for prepare, and do-commit for commit.
type Node struct {
	*Participant
	protocol Protocol
	patience time.Duration  // a node that does not answer for so long has failed, to others
	nodes    []cluster.Node // sorted
	peers    map[cluster.Node]*line.Peer

	mu      sync.Mutex
	count   int // of transactions that NewName has named
	context context.Context
	later   sync.WaitGroup
}

// Open returns a node that has read its log.
func Open(e cluster.Env, patience time.Duration, bugs Bugs) (*Node, error) {
	p, err := openParticipant(e, bugs)
	if err != nil {
		return nil, err
	}
	n := &Node{Participant: p, patience: patience, nodes: slices.Sorted(maps.Keys(e.Place.Peers)), peers: map[cluster.Node]*line.Peer{}}
	for _, name := range node.Others(e.Place) {
		peer := line.NewPeer(e, name)
		peer.Sending = func(request []string) {
			if request[0] != "work" && request[0] != "release" {
				n.Log(request[1], "%s sent to %s", request[0], name)
			}
		}
		n.peers[name] = peer
	}
	return n, nil
}

// Run serves until ctx ends.
func (n *Node) Run(ctx context.Context, listener net.Listener, protocol Protocol, begin func()) error {
	ctx, cancel := context.WithCancel(ctx)
	n.protocol, n.context = protocol, ctx
	begin()
	n.Later(n.watch)
	err := line.Serve(ctx, listener, func(ctx context.Context, conn *line.Conn) {
		conn.Respond(func(request []string) string { return n.answer(ctx, request) })
	})
	cancel()
	n.later.Wait()
	for _, peer := range n.peers {
		peer.Close()
	}
	return errors.Join(err, n.file.Close())
}

// Later has work done that nobody waits for but Run.
func (n *Node) Later(work func(context.Context)) { n.later.Go(func() { work(n.context) }) }

// Log writes a line about a transaction, for people and for faults that wait for it.
func (n *Node) Log(name, format string, values ...any) {
	n.log.Printf("%s %s", name, fmt.Sprintf(format, values...))
}

// watch has transactions resolved of which nothing is heard.
func (n *Node) watch(ctx context.Context) {
	concurrently.Every(ctx, n.patience/4, func() {
		var resolving sync.WaitGroup
		for _, t := range n.silent(n.patience) {
			n.Log(t.Name, "in doubt: no word from %s", t.Coordinator)
			resolving.Go(func() { n.protocol.Resolve(ctx, t) })
		}
		resolving.Wait()
	})
}

func (n *Node) answer(ctx context.Context, request []string) string {
	verb, words := request[0], request[1:]
	switch {
	case verb == "ping":
		return "pong"
	case verb == "transact" && len(words) > 2:
		return n.transact(ctx, words[0]+"/"+words[1], words[2:])
	case verb == "decisions" && len(words) == 1:
		return n.decisions(words[0])
	case verb == "txn" && len(words) > 0 && len(words)%3 == 0:
		return n.txn(ctx, words)
	case verb == "transfer" && len(words) == 3:
		return n.transfer(ctx, words[0], words[1], words[2])
	case verb == "balances" && len(words) == 1:
		return n.balances(ctx, words[0])
	case verb == "work" && len(words)%3 == 1:
		return n.work(ctx, words[0], words[1:])
	case verb == "prepare", verb == "can-commit":
		t, err := Parse(words)
		if err != nil {
			return line.Refused(err.Error())
		}
		return Reply(n.Vote(t))
	case len(words) != 1:
	case verb == "release":
		return Reply(n.Release(words[0]), nil)
	case verb == "commit", verb == "do-commit":
		return Reply(n.Decide(words[0], Committed))
	case verb == "abort":
		return Reply(n.Decide(words[0], Aborted))
	}
	return n.protocol.Answer(ctx, request)
}

// Reply tells another node how far a transaction is.
func Reply(state State, err error) string {
	if err != nil {
		return "failed " + strings.Join(strings.Fields(err.Error()), " ")
	}
	return "state " + string(state)
}

func (n *Node) work(ctx context.Context, name string, words []string) string {
	var steps []Step
	for s := range slices.Chunk(words, 3) {
		steps = append(steps, Step{n.env.Place.Node, s[0], s[1], s[2]})
	}
	seen, err := n.Work(ctx, name, steps)
	if err != nil {
		return line.Refused(err.Error())
	}
	return "seen " + strings.Join(seen, " ")
}

// NewName names a transaction as no other ever was.
func (n *Node) NewName() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.count++
	return fmt.Sprintf("%s.%d/%d", n.env.Place.Node, n.starts, n.count)
}

// Transact has a transaction carried out, and returns what Protocol.Coordinate does, and what
// each step saw, whatever was decided; nothing if not all locks could be had.
func (n *Node) Transact(ctx context.Context, name string, steps []Step) (State, []string) {
	work, places, reads := map[cluster.Node][]string{}, map[cluster.Node][]int{}, true
	for i, s := range steps {
		work[s.At] = append(work[s.At], s.Does, s.Key, s.Value)
		places[s.At] = append(places[s.At], i)
		reads = reads && s.reads()
	}
	t, seen := Transaction{name, n.env.Place.Node, slices.Sorted(maps.Keys(work))}, make([]string, len(steps))
	for i, participant := range t.Participants {
		reply := n.ask(ctx, participant, append([]string{"work", name}, work[participant]...))
		if len(reply) != 1+len(places[participant]) || reply[0] != "seen" {
			n.Log(name, "abort decided: %s does not work: %s", participant, strings.Join(reply, " "))
			n.Later(func(ctx context.Context) { n.AskAll(ctx, t.Participants[:i+1], "abort", name) })
			return Aborted, nil
		}
		for j, place := range places[participant] {
			seen[place] = reply[1+j]
		}
	}
	if !reads {
		return n.protocol.Coordinate(ctx, t), seen
	}
	for _, state := range n.AskAll(ctx, t.Participants, "release", name) {
		if state != Working { // it gave up, so the values may not be of one moment
			return Aborted, nil
		}
	}
	return Committed, seen
}

// AskAll sends one request to several nodes at once, and returns the states that they
// reply: Unknown if there is none.
func (n *Node) AskAll(ctx context.Context, nodes []cluster.Node, request ...string) map[cluster.Node]State {
	all := map[cluster.Node]State{}
	for i, state := range concurrently.Map(nodes, func(node cluster.Node) State {
		if reply := n.ask(ctx, node, request); len(reply) == 2 && reply[0] == "state" {
			return State(reply[1])
		}
		return Unknown
	}) {
		all[nodes[i]] = state
	}
	return all
}

// ask returns nothing if a node does not answer in time.
func (n *Node) ask(ctx context.Context, to cluster.Node, request []string) []string {
	if to == n.env.Place.Node {
		return strings.Fields(n.answer(ctx, request))
	}
	ctx, cancel := context.WithTimeout(ctx, n.patience)
	defer cancel()
	peer := n.peers[to]
	if peer == nil { // whoever named it is none of the nodes
		return nil
	}
	reply, _ := peer.Call(ctx, request...)
	return reply
}
