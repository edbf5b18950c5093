package examine

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An examination tries all workloads on one cluster, and a client may keep several of them in one
// place, such as a set and a log in one topic. Each workload therefore writes values of its own, and
// is not blamed for reading those of another.

// maxSkippedTurns limits the search for a turn whose values are unused.
const maxSkippedTurns = 10_000

// sampledValues records which workload has written each value.
type sampledValues struct {
	writers map[int64]string
	turns   map[string]int // the last turn of each workload
}

// insertsElement reports whether an operation adds its input to a collection.
func insertsElement(kind history.Kind) bool {
	return kind == history.Add || kind == history.Append || kind == history.Enqueue
}

// storedValues returns the values that the operations store.
func storedValues(operations []history.Operation) (values []int64) {
	stores := xslices.Filter(operations, func(o history.Operation) bool {
		return insertsElement(o.Kind) || o.Kind == history.Write || o.Kind == history.CompareAndSet
	})
	return xslices.FlatMap(stores, func(o history.Operation) []int64 { return o.Input.Ints() })
}

// next returns the workload's next turn, skipping those that would store a value of another workload.
func (s *sampledValues) next(workload harness.Sampler) int {
	if s.turns == nil {
		s.writers, s.turns = map[int64]string{}, map[string]int{}
	}
	name := workload.Name()
	turn := s.turns[name] + 1
	for candidate := turn; candidate < turn+maxSkippedTurns; candidate++ {
		if !slices.ContainsFunc(storedValues(workload.Samples(candidate)), func(value int64) bool { return s.isForeign(value, name) }) {
			turn = candidate
			break
		}
	}
	for _, value := range storedValues(workload.Samples(turn)) {
		s.writers[value] = name
	}
	s.turns[name] = turn
	return turn
}

func (s *sampledValues) isForeign(value int64, workload string) bool {
	writer, written := s.writers[value]
	return written && writer != workload
}

// toCheck returns the look's operations, preceded by an insertion with an unknown outcome for each
// value of another workload that they have read.
func (s *sampledValues) toCheck(look *Look) []history.Operation {
	first := slices.IndexFunc(look.Operations, func(o history.Operation) bool { return insertsElement(o.Kind) })
	if first < 0 {
		return look.Operations
	}
	var foreign []int64
	process := 0
	for _, o := range look.Operations {
		process = max(process, o.Process)
		for i, value := range o.Output.Ints() {
			isOffset := o.Kind == history.Append || o.Kind == history.ReadLog && i%2 == 0
			if !isOffset && s.isForeign(value, look.Workload) && !slices.Contains(foreign, value) {
				foreign = append(foreign, value)
			}
		}
	}
	var insertions []history.Operation
	for i, value := range foreign {
		like := look.Operations[first]
		insertions = append(insertions, history.Operation{
			Process: process + 1 + i, Node: like.Node, Kind: like.Kind, Key: like.Key, Input: history.Ints(value),
			Outcome: history.Info, Error: "written by the " + s.writers[value] + " workload",
		})
	}
	return append(insertions, look.Operations...)
}
