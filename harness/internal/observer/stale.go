package observer

import (
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

const (
	// maxStale is the number of stale keys that are followed at one node.
	maxStale = 4
	// maxCandidates limits the writes with unknown outcome that are remembered for one key.
	maxCandidates = 64
	// absent stands for a register without a value.
	absent = math.MinInt64
)

// staleKeys finds the registers of which a node has returned an old value. It only chooses what to read again, so it need
// not be exact. The zero value is ready for use.
type staleKeys struct {
	registers map[string]*register
	stale     map[string][]*staleKey // by node, the oldest first
}

// A register has the writes of one key that may be its last one.
type register struct {
	candidates   []candidate
	acknowledged time.Duration // when the last write was
}

type candidate struct {
	value    int64
	complete time.Duration // history.Never if the outcome is unknown
	returned bool          // by some read
}

// isDoubtful reports whether nothing shows that the write took effect.
func (c candidate) isDoubtful() bool { return c.complete == history.Never && !c.returned }

type staleKey struct {
	key         string
	since, read time.Duration
}

func (s *staleKeys) observe(o *history.Operation) {
	if s.registers == nil {
		s.registers, s.stale = map[string]*register{}, map[string][]*staleKey{}
	}
	switch {
	case o.Outcome == history.Fail:
	case o.Kind == history.Delete:
		s.update(o, absent)
	case o.Kind != history.Read && o.Input.Len() > 0:
		s.update(o, o.Input.At(o.Input.Len()-1))
	case o.Kind == history.Read && o.Outcome == history.OK:
		s.read(o)
	}
}

func (s *staleKeys) update(o *history.Operation, value int64) {
	r := s.registers[o.Key]
	if r == nil {
		r = &register{candidates: []candidate{{value: absent, complete: -1}}}
		s.registers[o.Key] = r
	}
	written := candidate{value: value, complete: history.Never}
	if o.Outcome == history.OK {
		written.complete, r.acknowledged = o.Complete, max(r.acknowledged, o.Complete)
		r.candidates = slices.DeleteFunc(r.candidates, func(c candidate) bool { return c.complete < o.Invoke })
	}
	if oldest := slices.IndexFunc(r.candidates, candidate.isDoubtful); oldest >= 0 && len(r.candidates) >= maxCandidates {
		r.candidates = slices.Delete(r.candidates, oldest, oldest+1)
	}
	r.candidates = append(r.candidates, written)
}

func (s *staleKeys) read(o *history.Operation) {
	r, value := s.registers[o.Key], int64(absent)
	if r == nil || r.acknowledged >= o.Invoke {
		return
	}
	if o.Output.Len() == 1 {
		value = o.Output.At(0)
	}
	keys := s.stale[o.Node]
	i := slices.IndexFunc(keys, func(k *staleKey) bool { return k.key == o.Key })
	switch current := r.confirm(value); {
	case current && i >= 0:
		s.stale[o.Node] = slices.Delete(keys, i, i+1)
	case current:
	case i >= 0:
		keys[i].read = o.Invoke
	case len(keys) < maxStale:
		s.stale[o.Node] = append(keys, &staleKey{o.Key, o.Invoke, o.Invoke})
	}
}

// confirm reports whether the value may be the register's last one. It is then kept however many later writes time out.
func (r *register) confirm(value int64) (current bool) {
	if !slices.ContainsFunc(r.candidates, func(c candidate) bool { return c.value == value }) {
		return false
	}
	for i, c := range r.candidates {
		r.candidates[i].returned = c.value == value
	}
	return true
}

func (s *staleKeys) has(node, key string) bool {
	return slices.ContainsFunc(s.stale[node], func(k *staleKey) bool { return k.key == key })
}

// due returns the oldest stale key that the node should be asked for again.
func (s *staleKeys) due(node string, now, interval time.Duration) (string, bool) {
	for _, k := range s.stale[node] {
		if now-k.read >= service.Pause(interval/2, now-k.since) {
			k.read = now
			return k.key, true
		}
	}
	return "", false
}
