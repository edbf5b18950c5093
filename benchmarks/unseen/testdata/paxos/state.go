package main

import "maps"

type op uint8

const (
	opNoop op = iota
	opRead
	opWrite
	opCAS
)

// A requestID names a client request across retries and restarts.
type requestID struct {
	Node int    // the node that the client contacted
	Boot uint64 // how many times that node has started
	Seq  uint64
}

// A command is a client request. The zero value is a no-op.
type command struct {
	Op       op
	ID       requestID
	Floor    uint64 // the origin no longer waits for sequence numbers below this
	Key      string
	Value    string
	Expected string `json:",omitempty"`
}

// A result reports whether a read found its key, or an update took effect.
type result struct {
	OK    bool
	Value string `json:",omitempty"`
}

// A session holds the results that one node may still ask for.
type session struct {
	Boot    uint64
	Floor   uint64
	Results map[uint64]result
}

// A state is the replicated state machine after slot Applied.
type state struct {
	Applied  uint64
	Data     map[string]string
	Sessions map[int]session
}

// clone returns a deep copy in which no map is nil.
func (s *state) clone() *state {
	c := &state{Applied: s.Applied, Data: map[string]string{}, Sessions: map[int]session{}}
	maps.Copy(c.Data, s.Data)
	for node, old := range s.Sessions {
		results := map[uint64]result{}
		maps.Copy(results, old.Results)
		c.Sessions[node] = session{old.Boot, old.Floor, results}
	}
	return c
}

// lookup returns the result of a request that has been applied.
func (s *state) lookup(id requestID) (result, bool) {
	ses := s.Sessions[id.Node]
	r, ok := ses.Results[id.Seq]
	return r, ok && ses.Boot == id.Boot
}

// apply executes the command of the next slot, at most once per request. It
// returns false if no client waits for a result.
func (s *state) apply(c command, planted bug) (result, bool) {
	s.Applied++
	ses := s.Sessions[c.ID.Node]
	if c.Op == opNoop || c.ID.Boot < ses.Boot {
		return result{}, false
	}
	if c.ID.Boot > ses.Boot {
		ses = session{Boot: c.ID.Boot, Results: map[uint64]result{}}
	}
	if c.ID.Seq < ses.Floor {
		return result{}, false
	}
	if r, ok := ses.Results[c.ID.Seq]; ok && planted != bugAdmissionDedup {
		return r, true
	}
	r := result{OK: true}
	if current, ok := s.Data[c.Key]; c.Op == opCAS && (!ok || current != c.Expected) {
		r.OK = false
	} else {
		s.Data[c.Key] = c.Value
	}
	ses.Results[c.ID.Seq] = r
	ses.Floor = max(ses.Floor, c.Floor)
	maps.DeleteFunc(ses.Results, func(seq uint64, _ result) bool { return seq < ses.Floor })
	s.Sessions[c.ID.Node] = ses
	return r, true
}
