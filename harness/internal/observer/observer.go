// Package observer plans the operations of the workers that observe each serving node at a steady pace. They show when a
// node serves and how far it lags, also while the workload's own clients are blocked or have moved on to other keys.
//
// An observer updates and reads a heartbeat. Among registers, it also returns to a key that keeps failing or stays stale,
// because that key's shard may be in another state than the heartbeat's.
package observer

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// PerNode is the greatest number of observers at one node. Two of them read and two update, so that each pair keeps its
// pace while requests hang for up to two intervals.
const PerNode = 4

// Among returns how many of the clients at each node are observers. A single one only reads the heartbeat, so that
// no update blocks it.
func Among(clientsPerNode int) int {
	switch {
	case clientsPerNode >= 2*PerNode:
		return PerNode
	case clientsPerNode >= 6:
		return 2
	case clientsPerNode >= 3:
		return 1
	}
	return 0
}

// Within returns how many observers a node has if it has connections for only so many, fewer than PerNode.
func Within(connections int) int { return min(max(connections, 0), PerNode/2) }

// Config is what the observers need of a trial.
type Config struct {
	Plan *capability.Heartbeat
	// Workers counts all workers, of which the last PerSlot times Slots are the observers.
	Workers, Slots, PerSlot int
	// LeaderOnly spares the nodes that do not lead, while one does.
	LeaderOnly bool
	// Interval returns the present time between two observations of a class.
	Interval func() time.Duration
	// Failing returns a key that has been failing and that the node should try again now.
	Failing func(node string, class opclass.Class, usable func(key string) bool) (string, bool)
	// Unread reports whether a key must not be read.
	Unread func(key string) bool
}

// Observers are those of one trial. Their methods may be called concurrently.
type Observers struct {
	Config

	mu       sync.Mutex
	tried    []bool              // by slot: whether its heartbeat may have been updated
	written  []int               // the slots whose heartbeat certainly was
	beats    []history.Operation // by slot: the last acknowledged update of its heartbeat
	nodes    map[string]*node
	answered time.Duration // the last invocation that any node has answered
	began    bool          // whether any has been answered
	stale    staleKeys
}

// A node is what the observers know of one.
type node struct {
	answered time.Duration // the last invocation that it has answered
	asked    [len(opclass.Classes)]time.Duration
	reads    int           // of heartbeats
	followed time.Duration // when it last got an operation on another key
	// leads means that it has acknowledged an update and refused none since, and failsReads that its last read failed.
	leads, failsReads bool
}

// noteRole takes note of what an operation shows about the node's role.
func (n *node) noteRole(o *history.Operation) {
	request, sent := opclass.RequestOf(o, kvop.Kinds, 0)
	switch {
	case !sent, request.Class == opclass.Auxiliary:
	case request.Class == opclass.Reads:
		n.failsReads = !o.Answered()
	case o.Outcome == history.OK:
		n.leads = true
	case !o.Answered() && (o.Outcome == history.Fail || o.Complete-o.Invoke < service.Noticeable):
		n.leads = false
	}
}

// New returns the observers of a trial.
func New(c Config) *Observers {
	return &Observers{Config: c, tried: make([]bool, c.Slots), beats: make([]history.Operation, c.Slots), nodes: map[string]*node{}}
}

// First returns the index of the first worker that is an observer.
func (all *Observers) First() int { return all.Workers - all.Slots*all.PerSlot }

func (all *Observers) node(name string) *node {
	if all.nodes[name] == nil {
		all.nodes[name] = &node{}
	}
	return all.nodes[name]
}

// Rate returns about how many operations the observers issue in a second.
func (all *Observers) Rate(now time.Duration) float64 {
	all.mu.Lock()
	defer all.mu.Unlock()
	interval, streams := all.Interval(), len(opclass.Classes)*all.Slots
	if all.PerSlot == 1 {
		streams = all.Slots
	}
	if all.LeaderOnly {
		streams /= all.Slots
	}
	for _, n := range all.nodes {
		if n.followed > 0 && now-n.followed <= interval {
			streams++
		}
	}
	return float64(streams) / interval.Seconds()
}

// Completed takes note of an operation of any worker.
func (all *Observers) Completed(o *history.Operation) {
	worker := o.Process % all.Workers
	if all.Plan.Completed != nil {
		all.Plan.Completed(o, worker >= all.First())
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	if o.Answered() {
		n := all.node(o.Node)
		n.answered, all.answered = max(n.answered, o.Invoke), max(all.answered, o.Invoke)
		all.began = true
	}
	if worker >= all.First() && o.Outcome != history.Fail && history.Kinds(nil).OfOperation(o).Updates {
		all.noteTried(worker%all.Slots, o)
	}
	if all.LeaderOnly {
		all.node(o.Node).noteRole(o)
	} else if all.Plan.Registers {
		all.stale.observe(o)
	}
}

// noteTried takes note of an update by an observer of the slot. Among registers, it may have returned to another slot's key.
func (all *Observers) noteTried(own int, update *history.Operation) {
	if !all.Plan.Registers {
		all.tried[own] = true
		return
	}
	for slot, tried := range all.tried {
		all.tried[slot] = tried || all.Plan.Read(slot, update.Node).Key == update.Key
	}
}

// FinalReads returns the reads of the heartbeats that the workload does not know.
func (all *Observers) FinalReads(node string) (reads []history.Operation) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for slot, tried := range all.tried {
		if tried && all.Plan.OwnKeys {
			reads = append(reads, all.Plan.Read(slot, node))
		}
	}
	return reads
}

// An Observer is one worker. It takes turns with the others at its node, and every other one updates.
type Observer struct {
	all        *Observers
	slot, rank int
	value      int64         // the last that it has written; each worker uses its own residue class
	due        time.Duration // of its next turn
	step       step
	class      opclass.Class
	asked      int    // the slot whose heartbeat it has read
	key        string // to which it is returning
}

// A step is what an observer has done last.
type step int

const (
	waited step = iota
	beat
	readBeforeUpdate
	returned
)

// Observer returns the state of a worker that is one.
func (all *Observers) Observer(worker int) *Observer {
	o := &Observer{all: all, slot: worker % all.Slots, rank: (worker - all.First()) / all.Slots, value: int64(worker)}
	if o.rank%2 == 0 && all.PerSlot > 1 {
		o.class = opclass.Updates
	}
	return o
}

// Next returns the observer's next operation through the node. If none is due, it returns when to ask again instead.
// Previous is its last completed operation, or nil.
func (o *Observer) Next(node string, now time.Duration, previous *history.Operation) (next history.Operation, again time.Duration) {
	var ok bool
	if o.step == waited {
		next, ok = o.heartbeat(node, now)
	} else {
		next, ok = o.followUp(node, now, previous)
	}
	if ok {
		return next, 0
	}
	if o.step != waited || o.due <= now {
		o.step = waited
		o.plan(now)
	}
	return history.Operation{}, o.due
}

// plan moves to the observer's next turn. The turns of all nodes are spread evenly over an interval.
func (o *Observer) plan(now time.Duration) {
	all := o.all
	half := all.Interval() / time.Duration(len(opclass.Classes))
	period := half * time.Duration(max(all.PerSlot, len(opclass.Classes)))
	offset := half*time.Duration(o.rank) + half*time.Duration(o.slot+1)/time.Duration(all.Slots+1)
	o.due = (now-offset+period)/period*period + offset
}

// heartbeat returns the operation of the present turn, unless that is not due or is left out.
func (o *Observer) heartbeat(name string, now time.Duration) (history.Operation, bool) {
	all := o.all
	if o.due == 0 || now < o.due {
		return history.Operation{}, false
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	n, interval := all.node(name), all.Interval()
	leaderElsewhere := all.LeaderOnly && now-all.answered < interval && now-n.answered >= interval
	// A node that stays silent is asked less often, so that it can work off its backlog.
	tooSoon := now-n.asked[o.class] < service.Pause(0, now-n.answered)
	// A standby may answer reads, but the claim of a system in which only the leader serves does not cover those.
	standby := all.LeaderOnly && o.class == opclass.Reads && !n.leads && !n.failsReads
	// Until the first answer there is nothing to measure, and more requests could keep a slow system from giving one.
	if leaderElsewhere || tooSoon || standby || !all.began {
		return history.Operation{}, false
	}
	n.asked[o.class], o.step = now, beat
	if o.class == opclass.Updates {
		return all.Plan.Update(o.slot, o.fresh()), true
	}
	o.asked = o.slot
	if len(all.written) > 0 {
		o.asked = all.written[n.reads%len(all.written)]
	}
	n.reads++
	return all.Plan.Read(o.asked, name), true
}

func (o *Observer) fresh() int64 {
	o.value += int64(o.all.Workers)
	return o.value
}

// followUp returns what comes after the observer's last operation in the same turn.
func (o *Observer) followUp(name string, now time.Duration, previous *history.Operation) (history.Operation, bool) {
	all := o.all
	switch {
	case o.step != beat || previous == nil:
	case o.class == opclass.Updates:
		all.noteUpdate(o.slot, previous)
	case all.Plan.OwnKeys && !all.Plan.Registers:
		all.noteRead(o.asked, previous)
	}
	if !all.Plan.Registers || previous == nil {
		return history.Operation{}, false
	}
	switch o.step {
	case beat:
		if o.class == opclass.Updates || all.PerSlot == 1 {
			o.key, o.step = all.keyToReturnTo(name, opclass.Updates, now), readBeforeUpdate
		}
		if o.class == opclass.Reads && (o.step == beat || o.key == "") {
			o.key, o.step = all.keyToReturnTo(name, opclass.Reads, now), returned
		}
		if o.key == "" {
			break
		}
		return history.Operation{Kind: history.Read, Key: o.key}, true
	case readBeforeUpdate:
		// A write must not cover up a loss. A read that timed out may have missed the recovery of its shard.
		o.step = returned
		refused := previous.Complete-previous.Invoke < service.Noticeable
		if previous.Outcome == history.OK && !all.isStale(name, o.key) || previous.Outcome != history.OK && refused {
			return history.Operation{Kind: history.Write, Key: o.key, Input: history.Ints(o.fresh())}, true
		}
	}
	return history.Operation{}, false
}

func (all *Observers) noteUpdate(slot int, update *history.Operation) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if update.Outcome != history.OK {
		return
	}
	all.beats[slot] = *update
	if !slices.Contains(all.written, slot) {
		all.written = append(all.written, slot)
	}
}

// noteRead makes a node's next read stay with a heartbeat that it lacks, as long as that goes on.
func (all *Observers) noteRead(slot int, read *history.Operation) {
	all.mu.Lock()
	defer all.mu.Unlock()
	update := all.beats[slot]
	recent := update.Complete < read.Invoke && read.Invoke-update.Complete < 2*all.Interval()
	if written := account.Scalars(update.Input); read.Outcome == history.OK && recent && len(written) > 0 {
		if !slices.Contains(account.Scalars(read.Output), written[len(written)-1]) {
			all.node(read.Node).reads--
		}
	}
}

func (all *Observers) isStale(node, key string) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.stale.has(node, key)
}

// keyToReturnTo returns a key that fails or is stale, or "".
func (all *Observers) keyToReturnTo(name string, class opclass.Class, now time.Duration) string {
	usable := func(key string) bool {
		return !all.Unread(key) && (class == opclass.Reads || !all.isStale(name, key)) // A stale key is not written.
	}
	key, ok := all.Failing(name, class, usable)
	all.mu.Lock()
	defer all.mu.Unlock()
	if !ok && class == opclass.Reads {
		key, ok = all.stale.due(name, now, all.Interval())
	}
	if !ok {
		return ""
	}
	all.node(name).followed = now
	return key
}
