package paxos

import (
	"strconv"
	"strings"
)

// A state is what a register holds: numbers by name. One is the value under its key, if it
// has any, and there is one for each node that has changed it, see changedBy. It is a
// line.Store, and travels as JSON.
type state map[string]int64

// nothing is the state of a register that nobody has changed.
const nothing = "{}"

// changedBy names the ballot at which a node has last changed the state.
func changedBy(node string) string { return "-changed-by." + node }

const elementPrefix = "-element."

// registerOf returns the key of the register that a client's request is about. The set,
// the counter, the accounts, the ids and the log are one register, because each must be read or
// changed at once. It is sent whole in every round, so a large set is slow.
func registerOf(request []string) string {
	switch request[0] {
	case "get", "set", "cas":
		return request[1]
	}
	return "-others"
}

func (s state) Get(key string) (value int64, found bool) {
	value, found = s[key]
	return value, found
}

func (s state) Set(key string, value int64) error {
	s[key] = value
	return nil
}

func (s state) SetBoth(key1 string, value1 int64, key2 string, value2 int64) error {
	s[key1], s[key2] = value1, value2
	return nil
}

func (s state) Add(element int64) error {
	return s.Set(elementPrefix+strconv.FormatInt(element, 10), element)
}

func (s state) Elements() []int64 {
	var elements []int64
	for name, number := range s {
		if strings.HasPrefix(name, elementPrefix) {
			elements = append(elements, number)
		}
	}
	return elements
}
