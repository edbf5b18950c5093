package target

import (
	"errors"
	"hash/crc32"
)

// A state is the replicated state machine. Replicas that applied the same commands have the same encoding.
type state struct {
	keys     []string // in the order of their first write
	values   map[string]int64
	elements []int64
	removed  []int64 // IDs of former members, which may not join again
	commands uint32  // a running checksum of the applied commands
}

func newState() *state { return &state{values: map[string]int64{}} }

// execute runs a read or an update and returns its result, which later updates do not change.
func (s *state) execute(r request) []int64 {
	value, found := s.values[r.key]
	switch r.op {
	case opWrite:
		s.put(r.key, r.value)
	case opSwap:
		if found && value == r.old {
			s.put(r.key, r.value)
		}
	case opAdd:
		s.elements = append(s.elements, r.value)
		return nil
	case opElements:
		return s.elements
	}
	if !found {
		return nil
	}
	return []int64{value}
}

func (s *state) put(key string, value int64) {
	if _, found := s.values[key]; !found {
		s.keys = append(s.keys, key)
	}
	s.values[key] = value
}

// note adds a command to the running checksum.
func (s *state) note(command []byte) { s.commands = crc32.Update(s.commands, crc32.IEEETable, command) }

// hash identifies the contents and the commands that led to them.
func (s *state) hash() uint32 { return crc32.ChecksumIEEE(s.encode()) }

func (s *state) encode() []byte {
	b := appendInts(appendInts(appendInts(nil, int64(s.commands)), s.elements...), s.removed...)
	for _, key := range s.keys {
		b = appendInts(appendFrame(b, []byte(key)), s.values[key])
	}
	return b
}

func decodeState(b []byte) (s *state, err error) {
	commands, b, err := cutInts(b)
	if err != nil || len(commands) != 1 {
		return nil, errMalformed
	}
	s = newState()
	s.commands = uint32(commands[0])
	if s.elements, b, err = cutInts(b); err != nil {
		return nil, err
	}
	if s.removed, b, err = cutInts(b); err != nil {
		return nil, err
	}
	for len(b) > 0 {
		key, rest, keyErr := cutFrame(b)
		value, rest, valueErr := cutInts(rest)
		if errors.Join(keyErr, valueErr) != nil || len(value) != 1 {
			return nil, errMalformed
		}
		s.put(string(key), value[0])
		b = rest
	}
	return s, nil
}
