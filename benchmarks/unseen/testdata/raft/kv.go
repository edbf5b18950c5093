package main

import "maps"

const (
	opRead  = "read"
	opWrite = "write"
	opCAS   = "cas"
)

// A RequestID identifies a write across retries. The node that the client contacted assigns it.
type RequestID struct {
	Node string
	Boot uint64 // how many times Node has started
	Seq  uint64
}

// A Command is a client's request. Reads have no ID and never enter the log.
type Command struct {
	Op     string
	Key    string
	Value  string    `json:",omitempty"`
	Expect string    `json:",omitempty"`
	ID     RequestID `json:",omitzero"`
	Floor  uint64    `json:",omitempty"` // ID.Node no longer waits for any lower Seq
}

// A Result is OK if a read found its key, or if a write took effect.
type Result struct {
	OK    bool
	Value string `json:",omitempty"`
}

// A session holds the results of the requests that one node may still retry.
type session struct {
	Boot    uint64
	Floor   uint64
	Results map[uint64]bool
}

// machine is the replicated state.
type machine struct {
	Values   map[string]string
	Sessions map[string]session
}

func newMachine() *machine {
	return &machine{Values: map[string]string{}, Sessions: map[string]session{}}
}

// apply executes a write at most once. It ignores a request whose sender has stopped
// waiting, because the result of an earlier copy may have been discarded.
func (m *machine) apply(c *Command) (Result, error) {
	s := m.Sessions[c.ID.Node]
	if c.ID.Boot > s.Boot {
		s = session{Boot: c.ID.Boot, Results: map[uint64]bool{}}
	}
	if c.ID.Boot < s.Boot || c.ID.Seq < s.Floor {
		return Result{}, errAbandoned
	}
	ok, seen := s.Results[c.ID.Seq]
	if !seen {
		ok = c.Op == opWrite || m.Values[c.Key] == c.Expect
		if ok {
			m.Values[c.Key] = c.Value
		}
		s.Results[c.ID.Seq] = ok
	}
	if c.Floor > s.Floor {
		s.Floor = c.Floor
		maps.DeleteFunc(s.Results, func(seq uint64, _ bool) bool { return seq < s.Floor })
	}
	m.Sessions[c.ID.Node] = s
	return Result{OK: ok}, nil
}

func (m *machine) clone() *machine {
	c := newMachine()
	maps.Copy(c.Values, m.Values)
	for node, s := range m.Sessions {
		s.Results = maps.Clone(s.Results)
		c.Sessions[node] = s
	}
	return c
}
