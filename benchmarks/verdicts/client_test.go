package verdicts

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/workloads"
)

// A client implements the interfaces of all workloads.
type client struct {
	store *store
	node  replica
	seen  map[string][]*effect // by its last read of each key
}

type access int

const (
	reads access = iota + 1
	updates
)

func (c *client) Close() error { return nil }

// do runs one operation. It has no effect if it returns an error.
func (c *client) do(ctx context.Context, a access, operation func(*transaction)) error {
	time.Sleep(time.Microsecond)
	defer time.Sleep(time.Microsecond)
	if c.hangs(a) {
		return sleep(ctx, never)
	}
	s := c.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down(c.node) {
		return errUnavailable
	}
	if s.isolated(c.node) && s.now() > s.record.faultStart+s.defect.splitBrain {
		s.record.refused = true
		return errUnavailable
	}
	t := &transaction{store: s, replica: c.node}
	t.update = update{revision: firstRevision + int64(len(s.updates)), time: s.now(), author: c}
	if a == updates {
		journal := s.processes[c.node].journal
		_, err := journal.Write([]byte{0})
		if err != nil || journal.Sync() != nil {
			return errUnavailable
		}
		if !s.isolated(c.node) {
			t.replica = primary
		}
	}
	operation(t)
	t.commit()
	return nil
}

func (c *client) hangs(a access) bool {
	s := c.store
	s.mu.Lock()
	defer s.mu.Unlock()
	if a != s.defect.hangs || c.node != n3 {
		return false
	}
	if s.starts[n3] < 2 {
		s.record.servedBeforeHang = s.record.servedBeforeHang || s.now() < s.record.faultStart
		return false
	}
	s.record.hung = true
	const margin = 500 * time.Millisecond
	if into := s.now() - quiet - faults; margin < into && into < recovery-margin {
		s.record.hungInRecovery = true
	}
	return true
}

func (c *client) read(ctx context.Context, key string) (values []int64, err error) {
	err = c.do(ctx, reads, func(t *transaction) { values = t.read(key) })
	return values, err
}

func (c *client) write(ctx context.Context, key string, a action, value int64) error {
	return c.do(ctx, updates, func(t *transaction) { t.write(key, a, value) })
}

func first(values []int64) (int64, bool) {
	if len(values) == 0 {
		return 0, false
	}
	return values[0], true
}

func sum(values []int64) (total int64) {
	for _, v := range values {
		total += v
	}
	return total
}

func (c *client) Read(ctx context.Context, key string) (int64, bool, error) {
	values, err := c.read(ctx, key)
	value, found := first(values)
	return value, found, err
}

func (c *client) Write(ctx context.Context, key string, value int64) error {
	return c.write(ctx, key, assign, value)
}

func (c *client) Delete(ctx context.Context, key string) error { return c.write(ctx, key, erase, 0) }

func (c *client) CompareAndSet(ctx context.Context, key string, old, next int64) (swapped bool, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		swapped = slices.Contains(t.peek(key), old)
		if !swapped {
			if slices.Contains(valuesOf(c.store.keys[key]), old) {
				c.store.record.staleAnswers++
				c.store.record.refusals = append(c.store.record.refusals, c.store.reading(key, t.replica, t.time))
			}
			return
		}
		if len(c.store.reading(key, t.replica, t.time).evident) > 0 {
			c.store.record.staleSwap = true
		}
		t.useOnce(key, old, anomaly.DoubleSwap)
		t.write(key, assign, next)
	})
	return swapped, err
}

func (c *client) Add(ctx context.Context, element int64) error {
	return c.write(ctx, "set", insert, element)
}

func (c *client) RemoveFromSet(ctx context.Context, element int64) error {
	return c.write(ctx, "set", remove, element)
}

func (c *client) Elements(ctx context.Context) ([]int64, error) { return c.read(ctx, "set") }

func (c *client) Increment(ctx context.Context, delta int64) error {
	return c.write(ctx, "counter", increment, delta)
}

func (c *client) Value(ctx context.Context) (int64, error) {
	values, err := c.read(ctx, "counter")
	return sum(values), err
}

func (c *client) Enqueue(ctx context.Context, queue string, element int64) error {
	return c.write(ctx, queue, insert, element)
}

func (c *client) Dequeue(ctx context.Context, queue string) (element int64, found bool, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		values := t.peek(queue)
		element, found = first(values)
		if !found {
			return
		}
		copyRemains := slices.Contains(values[1:], element) && !c.store.used[use{queue, element}]
		t.useOnce(queue, element, anomaly.DequeuedTwice)
		if !copyRemains {
			t.write(queue, remove, element)
		}
	})
	return element, found, err
}

func (c *client) Acquire(ctx context.Context, lock string) (token int64, acquired bool, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		if len(t.peek(lock)) > 0 {
			return
		}
		c.store.holders[lock]++
		if c.store.holders[lock] > 1 {
			t.violate(anomaly.HeldTwice)
		}
		token = t.revision
		t.write(lock, assign, token)
	})
	return token, token != 0, err
}

func (c *client) Release(ctx context.Context, lock string) (bool, error) {
	// A client stops holding the lock even if its request fails.
	c.store.mu.Lock()
	c.store.holders[lock] = max(c.store.holders[lock]-1, 0)
	c.store.mu.Unlock()
	err := c.write(ctx, lock, erase, 0)
	return err == nil, err
}

func (c *client) Generate(ctx context.Context) (id int64, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		id = sum(t.peek("id")) + 1
		t.useOnce("id", id, anomaly.DuplicateID)
		t.write("id", assign, id)
	})
	return id, err
}

func (c *client) Transfer(ctx context.Context, from, to int, amount int64) (transferred bool, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		transferred = workloads.BankBalance+sum(t.peek(fmt.Sprint(from))) >= amount
		if transferred {
			t.write(fmt.Sprint(from), insert, -amount)
			t.write(fmt.Sprint(to), insert, amount)
		}
	})
	return transferred, err
}

func (c *client) Balances(ctx context.Context, accounts int) (balances []int64, err error) {
	err = c.do(ctx, reads, func(t *transaction) {
		for account := range accounts {
			balances = append(balances, workloads.BankBalance+sum(t.read(fmt.Sprint(account))))
		}
		if sum(balances) != int64(accounts)*workloads.BankBalance || slices.Min(balances) < 0 {
			t.violate(anomaly.WrongCount)
		}
	})
	return balances, err
}

// Append never reuses an offset, so a lost entry leaves a gap.
func (c *client) Append(ctx context.Context, value int64) (offset int64, err error) {
	err = c.do(ctx, updates, func(t *transaction) {
		offset = int64(len(valuesOf(c.store.keys["log"])))
		t.write("log", insert, value)
	})
	return offset, err
}

func (c *client) Entries(ctx context.Context, from int64, most int) (entries []workloads.Entry, err error) {
	err = c.do(ctx, reads, func(t *transaction) {
		var covered []*effect
		var offset int64
		for _, e := range c.store.keys["log"] {
			for _, value := range valuesOf([]*effect{e}) {
				if offset >= from && len(entries) < most {
					covered = append(covered, e)
					if e.visible(t.replica, t.time) {
						entries = append(entries, workloads.Entry{Offset: offset, Value: value})
					}
				}
				offset++
			}
		}
		t.reads = append(t.reads, newReading("log", covered, t.replica, t.time))
	})
	return entries, err
}

// Commit stores a transaction's number at each participant, negated if it aborts.
func (c *client) Commit(ctx context.Context, batch string, number int64, participants, refusing []int) (bool, error) {
	if len(refusing) > 0 {
		number = -number
	}
	err := c.do(ctx, updates, func(t *transaction) {
		for _, participant := range participants {
			t.write(batch+nodes[participant-1], insert, number)
		}
	})
	return err == nil && len(refusing) == 0, err
}

// Decisions presumes that a transaction has aborted if its decision is lost.
func (c *client) Decisions(ctx context.Context, batch string) (decisions []workloads.Decision, err error) {
	err = c.do(ctx, reads, func(t *transaction) {
		for _, e := range c.store.keys[batch+nodes[c.node]] {
			committed := e.value > 0
			if committed && !e.visible(t.replica, t.time) {
				committed = false
				t.violate(anomaly.SplitDecision)
			}
			decisions = append(decisions, workloads.Decision{Transaction: max(e.value, -e.value), Decided: true, Committed: committed})
		}
	})
	return decisions, err
}

func (c *client) Transact(ctx context.Context, steps []workloads.MicroOp) ([][]int64, error) {
	a := reads
	for _, step := range steps {
		if step.Does == workloads.AppendTo || step.Does == workloads.WriteRegister {
			a = updates
		}
	}
	seen := make([][]int64, len(steps))
	err := c.do(ctx, a, func(t *transaction) {
		for i, step := range steps {
			switch step.Does {
			case workloads.AppendTo:
				t.write(step.Key, insert, step.Value)
			case workloads.WriteRegister:
				t.write(step.Key, assign, step.Value)
			default:
				seen[i] = t.read(step.Key)
			}
		}
	})
	return seen, err
}
