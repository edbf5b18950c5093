package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// initialWindow is how many operations suggestInitial looks at.
const initialWindow = 20_000

// An access is a read or a write of one value.
type access struct {
	key   string
	value int64
}

// suggestInitial returns a note if registers or counters seem to start at a value: reads return
// it before any update of their key has completed, and before it is written.
func suggestInitial(made *jepsen.Import) []string {
	imported, _ := checker.Named(made.Model)
	model := modeltable.Of(imported.String())
	counter := model.WorksOn(guarantee.Counters)
	written, updated := map[access]time.Duration{}, map[string]time.Duration{} // the earliest invocation, and completion
	type sighting struct {
		access
		invoke, complete time.Duration
	}
	var sightings []sighting
	count := 0
	for o := range made.History.Each() {
		count++
		if count > initialWindow {
			break
		}
		reads, writes := accesses(o, model.Versioned)
		for _, a := range reads {
			sightings = append(sightings, sighting{a, o.Invoke, o.Complete})
		}
		for _, a := range writes {
			if counter {
				a.value = 0
			}
			if _, again := written[a]; !again {
				written[a] = o.Invoke
			}
			if at, again := updated[a.key]; o.Outcome == history.OK && (!again || o.Complete < at) {
				updated[a.key] = o.Complete
			}
		}
	}
	values := map[int64]bool{}
	var initial int64
	for _, s := range sightings {
		source := s.access
		if counter {
			source.value = 0
		}
		writtenAt, isWritten := written[source]
		updatedAt, isUpdated := updated[s.key]
		if (!isWritten || s.complete < writtenAt) && (!isUpdated || s.invoke <= updatedAt) {
			values[s.value], initial = true, s.value
		}
	}
	if len(values) != 1 || counter && initial == 0 {
		return nil
	}
	name := cmp.Or(made.Names[initial], strconv.FormatInt(initial, 10))
	return []string{fmt.Sprintf("The first reads return %.40s, which nothing had written. If that is the initial value, pass %s.", name, shell([]string{"--initial", name}))}
}

// accesses returns what an operation on registers or counters read, and what it tried to write.
func accesses(o *history.Operation, versioned bool) (reads, writes []access) {
	ok, last := o.Outcome == history.OK, o.Output.Len()-1
	switch {
	case o.Outcome == history.Fail && o.Kind == history.CompareAndSet: // Other failed writes count, since they explain a dirty read.
	case o.Kind == history.Read && ok && last >= 0 && (!versioned || last == 1):
		reads = []access{{o.Key, o.Output.At(last)}}
	case o.Kind == history.Write, o.Kind == history.Increment:
		writes = []access{{o.Key, o.Input.At(0)}}
	case o.Kind == history.CompareAndSet:
		writes = []access{{o.Key, o.Input.At(1)}}
		if ok {
			reads = []access{{o.Key, o.Input.At(0)}}
		}
	case o.Kind == history.Transact:
		value := o.Input
		if ok {
			value = o.Output
		}
		var steps [][3]json.RawMessage
		_ = value.Decode(&steps) // without steps, it accessed nothing
		for _, step := range steps {
			number, err := strconv.ParseInt(string(step[2]), 10, 64)
			switch a := (access{o.Key + " " + string(step[1]), number}); {
			case err != nil:
			case string(step[0]) == `"w"`:
				writes = append(writes, a)
			case string(step[0]) == `"r"` && ok:
				reads = append(reads, a)
			}
		}
	}
	return reads, writes
}
