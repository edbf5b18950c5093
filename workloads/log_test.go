package workloads_test

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// follow has a generator work on a log that grows by an entry with each turn, to a most, and
// returns the offsets that were read, and how many of its reads began at an entry that it had
// not yet come to.
func follow(generator harness.Generator, length, most int64) (read map[int64]int, ahead int) {
	read = map[int64]int{}
	last := int64(0)
	turn := harness.Turn{Previous: &history.Operation{Kind: history.Append, Outcome: history.OK, Output: history.Ints(7)}}
	for range 2000 {
		o, ok := generator.Next(&turn)
		if !ok {
			break
		}
		o.Outcome = history.OK
		if o.Kind == history.ReadLog {
			if o.Input.At(0) > last {
				ahead++
			}
			var entries []int64
			for offset := o.Input.At(0); offset < min(length, o.Input.At(0)+o.Input.At(1)); offset++ {
				entries = append(entries, offset, 1000+offset)
				read[offset]++
				last = max(last, offset)
			}
			o.Output = history.Ints(entries...)
		}
		length = min(length+1, most)
		turn = harness.Turn{Now: turn.Now + time.Millisecond, Previous: &o}
	}
	return read, ahead
}

// A worker sees every entry, soon, and never asks for what it cannot know of: each read begins
// with an entry that it has seen, so that one which is gone is missed.
func TestLogIsFollowed(t *testing.T) {
	read, ahead := follow(generatorOf(workloads.Log{}, 0), 0, 1900)
	if len(read) != 1900 || ahead > 0 {
		t.Errorf("%d of 1900 entries were read, and %d reads began ahead of them", len(read), ahead)
	}
}

// In the end, five workers read all of it, and then no more.
func TestLogIsReadFinally(t *testing.T) {
	for _, length := range []int64{0, 1, 99, 100, 1000} {
		for index, readers := range map[int]bool{0: true, 4: true, 5: false} {
			reader := worker(index)
			reader.Of = 10
			read, _ := follow(workloads.Log{}.Final(reader), length, length)
			if want := map[bool]int64{true: length}[readers]; int64(len(read)) != want {
				t.Errorf("worker %d read %d of %d entries", index, len(read), length)
			}
		}
	}
}
