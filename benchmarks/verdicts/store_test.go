package verdicts

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A replica is a view of the store. Reads use that of their node, and updates the primary one.
type replica int

const (
	n1 replica = iota
	n2
	n3
	primary
)

var nodes = []cluster.Node{"n1", "n2", "n3"}

const never = 1000 * time.Hour

// An action changes the list of integers that a key holds.
type action int

const (
	assign action = iota
	erase
	insert
	remove
	increment // like insert, but reads show only the length of the list
)

// An effect is what an acknowledged update did to one key. Defects decide when each replica has it.
type effect struct {
	*update
	key         string
	action      action
	value       int64
	from, until [primary + 1]time.Duration
	shownByN3   bool
	excused     bool // a later delete found nothing, which also explains why the value is gone
	twice       bool
}

type update struct {
	revision int64
	time     time.Duration
	author   *client
	effects  []*effect
}

func (e *effect) visible(r replica, now time.Duration) bool {
	return e.from[r] <= now && now < e.until[r]
}

func (e *effect) overwrites() bool { return e.action == assign || e.action == erase }
func (e *effect) deletes() bool    { return e.action == erase || e.action == remove }
func (e *effect) lost() bool       { return e.until[primary] != never }

// loseAt makes every replica lose the effect.
func (e *effect) loseAt(when time.Duration) {
	for r := range e.until {
		e.until[r] = min(e.until[r], when)
	}
}

func valuesOf(effects []*effect) []int64 {
	var values []int64
	for _, e := range effects {
		switch e.action {
		case assign:
			values = append(values[:0], e.value)
		case erase:
			values = nil
		case remove:
			values = slices.DeleteFunc(values, func(v int64) bool { return v == e.value })
		case insert, increment:
			values = append(values, e.value)
			if e.twice {
				values = append(values, e.value)
			}
		}
	}
	return values
}

// A store keeps every effect in the memory that its nodes share. Each operation runs at one instant, so
// the store is linearizable unless its defect interferes.
type store struct {
	defect    defect
	revisions bool // whether clients report them

	mu          sync.Mutex
	random      *rand.Rand
	began       time.Time
	processes   [primary]process
	starts      [primary]int
	updates     []*update
	keys        map[string][]*effect
	idleDeletes map[string]time.Duration // when a delete last found nothing, and so got no revision
	holders     map[string]int
	deadlines   map[string]time.Duration // of leases
	used        map[use]bool
	record      record
}

// A use is something that must happen at most once, such as the dequeuing of an element.
type use struct {
	key   string
	value int64
}

func newStore(d defect, revisions bool, seed uint64) *store {
	return &store{
		defect:      d,
		revisions:   revisions,
		random:      rand.New(rand.NewPCG(seed, 0)),
		keys:        map[string][]*effect{},
		idleDeletes: map[string]time.Duration{},
		holders:     map[string]int{},
		deadlines:   map[string]time.Duration{},
		used:        map[use]bool{},
		record:      record{faultStart: never, faultEnd: never, violations: map[anomaly.Name]time.Duration{}},
	}
}

func (s *store) now() time.Duration { return time.Since(s.began) }

// view returns the effects on key that a replica has.
func (s *store) view(key string, r replica, now time.Duration) []*effect {
	return filter(s.keys[key], func(e *effect) bool { return e.visible(r, now) })
}

func (s *store) duringFault() bool {
	return s.record.faultStart != never && s.record.faultEnd == never
}

// isolated reports whether the node acts as a second primary.
func (s *store) isolated(node replica) bool {
	return s.defect.splitBrain > 0 && s.duringFault() && node == n1
}

// notify tells the store what the nemesis has done.
func (s *store) notify(event history.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch event.Type {
	case history.Inject:
		s.record.faultStart = s.now()
	case history.Heal:
		s.record.faultEnd = s.now()
		if s.defect.onHeal != nil {
			s.defect.onHeal(s)
		}
	}
}

// A transaction is one operation in progress.
type transaction struct {
	update
	store   *store
	replica replica
	reads   []reading
}

// peek returns the values of a key for the store's own use.
func (t *transaction) peek(key string) []int64 {
	own := filter(t.effects, func(e *effect) bool { return e.key == key })
	return valuesOf(append(t.store.view(key, t.replica, t.time), own...))
}

// read returns the values of a key for the client, and records what they lack.
func (t *transaction) read(key string) []int64 {
	overwritten := slices.ContainsFunc(t.effects, func(e *effect) bool { return e.key == key && e.overwrites() })
	if !overwritten {
		t.reads = append(t.reads, t.store.reading(key, t.replica, t.time))
	}
	return t.peek(key)
}

func (t *transaction) write(key string, a action, value int64) {
	e := &effect{update: &t.update, key: key, action: a, value: value}
	for r := range e.from {
		e.from[r] = t.time
		e.until[r] = never
	}
	t.effects = append(t.effects, e)
}

// violate records that the operation shows an anomaly to its client.
func (t *transaction) violate(name anomaly.Name) { t.store.record.violate(name, t.time) }

// useOnce records the anomaly if the value has been used before.
func (t *transaction) useOnce(key string, value int64, name anomaly.Name) {
	if t.store.used[use{key, value}] {
		t.violate(name)
	}
	t.store.used[use{key, value}] = true
}

func (t *transaction) commit() {
	s := t.store
	s.record.observe(t)
	if len(t.effects) == 0 {
		return
	}
	unlucky := s.random.IntN(3) == 0
	for _, e := range t.effects {
		if s.defect.damage != nil && (unlucky || !s.defect.sporadic) {
			s.defect.damage(s, e)
		}
		s.keys[e.key] = append(s.keys[e.key], e)
	}
	s.updates = append(s.updates, &t.update)
}

func filter[T any](items []T, keep func(T) bool) []T {
	var kept []T
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}
