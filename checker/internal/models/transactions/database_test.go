package transactions

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A database runs transactions side by side with the isolation of one level, by locks and
// snapshots. Without a level, each write is there at once.
type database struct {
	level     string
	registers bool
	held      map[string][]int // all that was written to each key, in its order
	locks     map[string]*running
}

type running struct {
	history.Operation
	left            int // steps
	asked, told     []any
	snapshot, wrote map[string][]int
}

// read returns what a transaction finds; false if it must fail.
func (d *database) read(t *running, key string) (found []int, possible bool) {
	holder := d.locks[key]
	switch d.level {
	case history.StrictSerializable:
		if holder != nil && holder != t {
			return nil, false
		}
		d.locks[key] = t
	case history.StrongSnapshot:
		return slices.Concat(t.snapshot[key], t.wrote[key]), true
	case history.ReadUncommitted:
		if holder != nil {
			return slices.Concat(d.held[key], holder.wrote[key]), true
		}
	}
	return slices.Concat(d.held[key], t.wrote[key]), true
}

// write returns false if a transaction must fail.
func (d *database) write(t *running, key string, value int) bool {
	if d.level == "" {
		d.held[key] = append(d.held[key], value)
		return true
	}
	changed := d.level == history.StrongSnapshot && len(d.held[key]) != len(t.snapshot[key])
	if holder := d.locks[key]; changed || holder != nil && holder != t {
		return false
	}
	d.locks[key] = t
	t.wrote[key] = append(t.wrote[key], value)
	return true
}

func (d *database) end(t *running, commits bool) {
	for _, key := range slices.Collect(maps.Keys(d.locks)) {
		if d.locks[key] == t {
			delete(d.locks, key)
			if commits {
				d.held[key] = append(d.held[key], t.wrote[key]...)
			}
		}
	}
}

// step carries out a step of a transaction; false if it must fail.
func (d *database) step(r *rand.Rand, t *running, value int) (possible bool) {
	key, does := string("xyz"[r.IntN(3)]), "append"
	if d.registers {
		does = "w"
	}
	if r.IntN(2) == 0 {
		t.asked, t.told = append(t.asked, []any{does, key, value}), append(t.told, []any{does, key, value})
		return d.write(t, key, value)
	}
	all, possible := d.read(t, key)
	var found any = all
	if d.registers {
		found = nil
		if len(all) > 0 {
			found = all[len(all)-1]
		}
	}
	t.asked, t.told = append(t.asked, []any{"r", key, nil}), append(t.told, []any{"r", key, found})
	return possible
}

// serve has clients run transactions. Some give up while theirs is about to commit, which it
// does later, or never.
func (d *database) serve(r *rand.Rand) *history.Run {
	run := &history.Run{}
	clients := make([]*running, 4)
	var abandoned []*running
	now := time.Duration(0)
	for value := 1; len(run.History.Operations) < 12; value++ {
		now += time.Duration(r.IntN(2))
		if len(abandoned) > 0 && r.IntN(8) == 0 {
			d.end(abandoned[0], r.IntN(2) == 0)
			abandoned = abandoned[1:]
		}
		p := r.IntN(len(clients))
		t := clients[p]
		if t == nil {
			clients[p] = &running{
				Operation: history.Operation{Process: p, Kind: history.Transact, Invoke: now},
				left:      1 + r.IntN(4), snapshot: maps.Clone(d.held), wrote: map[string][]int{},
			}
			continue
		}
		possible := d.step(r, t, value)
		if t.left--; possible && t.left > 0 {
			continue
		}
		clients[p], t.Complete, t.Input = nil, now, history.JSON(t.asked)
		switch chance := r.IntN(8); {
		case !possible || chance == 0 && d.level != "":
			t.Outcome = history.Fail
			d.end(t, false)
		case chance == 1:
			t.Outcome = history.Info
			abandoned = append(abandoned, t)
		default:
			t.Outcome, t.Output = history.OK, history.JSON(t.told)
			d.end(t, true)
		}
		run.History.Operations = append(run.History.Operations, t.Operation)
	}
	for _, t := range clients {
		if t != nil {
			t.Complete, t.Input, t.Outcome = now, history.JSON(t.asked), history.Info
			run.History.Operations = append(run.History.Operations, t.Operation)
		}
	}
	return run
}

// What a database gives is not refuted, whatever its transactions do and become of; and Porcupine
// agrees on the whole history.
func TestDatabasesHaveTheirLevel(t *testing.T) {
	testtier.Full(t, "checks many histories")
	for _, registers := range []bool{false, true} {
		for _, level := range []string{history.StrictSerializable, history.StrongSnapshot, history.ReadCommitted, history.ReadUncommitted, ""} {
			t.Run(fmt.Sprintf("%s registers %t", level, registers), func(t *testing.T) {
				t.Parallel()
				for seed := range uint64(300) {
					d := &database{level: level, registers: registers, held: map[string][]int{}, locks: map[string]*running{}}
					run := d.serve(rand.New(rand.NewPCG(seed, 17)))
					answer, found := Decide(t.Context(), run, court.Budget{Time: time.Minute, MemoryBytes: 1 << 30})
					explained, err := court.Linearizable[situation](t.Context(), court.NewMemory(1<<30), retell(run.History.Operations, realTimes))
					if err != nil || len(found.Open) > 0 || slices.Contains(found.Held, history.StrictSerializable) != explained {
						t.Fatalf("seed %d: explained: %t %v, but held are %q of\n%s", seed, explained, err, found.Held, list(run))
					}
					if slices.Contains(found.Refuted, level) || strings.Contains(answer.Reason, string(court.ErrDisagree)) {
						t.Fatalf("seed %d: refuted are %q, with %v and %q of\n%s", seed, found.Refuted, answer.Violations, answer.Reason, list(run))
					}
				}
			})
		}
	}
}
