package jepsen

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// An entry is a parsed event, or something else in the file that must be accounted for.
type entry struct {
	line     int
	from, to int // its fields in the batch's encoding
	process  int
	name     string // of a process that is not an integer
	f        string
	unknown  string // the first field that the reader does not know
	time     stamp
	index    int64
	shape    uint64 // see shapeOf
	what     entryType
	role     role
	bracket  byte

	indexed, final bool
	valued         bool // it has a :value
	identified     bool // it has a :process or an :f
	suspect        bool // it is a marker with one sign of an operation

	// Of a line in a log:
	doubtful     bool // it is noise unless it fits the pending operations
	isMap        bool // it is skipped, but looks like an operation in EDN or JSON
	unterminated bool // it is the last one and has no line break
	open         bool // and it ends in a value that may have been longer
}

type entryType uint8

const (
	invocation     entryType = iota
	success                  // :ok
	failure                  // :fail
	unknownOutcome           // :info
	skipped                  // a line of a log that is not an operation
	truncated                // the incomplete event at the end of the file
	bracket                  // of a collection that holds the events
	marker                   // a map that is not an event, such as the start of a phase
)

func typeNamed(word []byte) (entryType, bool) {
	switch string(plainWord(word)) {
	case "invoke":
		return invocation, true
	case "ok":
		return success, true
	case "fail":
		return failure, true
	case "info":
		return unknownOutcome, true
	}
	return skipped, false
}

// A role is what kind of :process an entry has.
type role uint8

const (
	noRole role = iota
	numberedRole
	namedRole
	nemesisRole
)

func isNemesis(name string) bool { return strings.Contains(strings.ToLower(name), "nemesis") }

func (e *entry) setProcess(number int64) error {
	if int64(int(number)) != number || int(number) < lowestProcess || int(number) > highestProcess {
		return fmt.Errorf("process %d is out of range", number)
	}
	e.role, e.process = numberedRole, int(number)
	return nil
}

// Numbers outside this range are left for the processes that the reader adds.
const lowestProcess, highestProcess = math.MinInt / 2, math.MaxInt / 2

// nameProcess takes a :process that is not written as an integer. "3" and 3.0 are process 3.
func (e *entry) nameProcess(name string, of kind) error {
	whole, decimals, _ := strings.Cut(name, ".")
	if number, err := strconv.ParseInt(whole, 10, 64); err == nil && strings.Trim(decimals, "0") == "" {
		return e.setProcess(number)
	}
	e.role, e.name = namedRole, name
	if isNemesis(name) {
		e.role = nemesisRole
	}
	if of == keyword {
		e.name = ":" + name
	}
	return nil
}

// classify normalizes the function of a client's event and computes its shape.
func (e *entry) classify(values *fields) {
	if e.role == nemesisRole {
		return
	}
	e.f = strings.ToLower(e.f)
	if isTransaction(values[valueField]) {
		e.shape = transactionShape
		if e.f == "" {
			e.f = "txn"
		}
		return
	}
	e.shape = mix(shapeOf(&values[valueField], 4), uint64(values[keyField].kind))
}

const transactionShape = 1

// shapeOf hashes the structure of a value, but not its numbers and strings: the kinds of
// the first four items of each collection, down to a number of levels. The guesses about
// a history look at one operation of each shape.
func shapeOf(d *datum, levels int) uint64 {
	shape := mix(uint64(d.kind), uint64(min(len(d.items), 5)))
	switch {
	case d.kind == tagged:
		return mix(mixText(shape, d.text), shapeOf(&d.items[0], levels))
	case d.text == "key", d.text == "value":
		shape = mixText(shape, d.text)
	case d.text != "":
		shape++
	}
	for i := 0; levels > 1 && i < min(len(d.items), 4); i++ {
		shape = mix(shape, shapeOf(&d.items[i], levels-1))
	}
	return shape
}

func mix(hash, with uint64) uint64 {
	hash = ((hash+1)*0x9e3779b97f4a7c15 ^ with) * 0xff51afd7ed558ccd
	return hash ^ hash>>32
}

func mixText(hash uint64, text string) uint64 {
	for i := range len(text) {
		hash = mix(hash, uint64(text[i]))
	}
	return hash
}
