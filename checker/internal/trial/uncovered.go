package trial

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// uncovered counts the acknowledged updates that nothing looked for after the
// faults: an update is covered if, after the healing and after its
// acknowledgement, a read of its key, or of the whole set, succeeded, or a dequeue
// found its queue empty, through any node. An element that was dequeued is covered
// too; of a log, a read covers the offsets that it was about. Nothing reads ids and locks.
// A final read that also updates needs no further read, or a workload of such operations could never end.
func uncovered(run *history.Run) (gap string, count int) {
	healed, final := run.Healed(), run.PhaseBegins(history.Final)
	lastRead := map[string]time.Duration{}   // by key, invocation
	dequeued := map[string]map[string]bool{} // by key and value
	parts := map[string][]part{}
	objects := account.NewFrom(account.Rules{}, healed)
	for o := range run.History.Each() {
		m := run.Manifest.Kinds.Of(o.Kind)
		switch {
		case o.Outcome != history.OK || !hasParts(m, o):
		case o.Invoke >= healed:
			objects.Add(o.Process, o)
		case m.Updates:
			objects.Add(o.Process, withoutOutput(o))
		}
		switch {
		case o.Kind == history.Dequeue && o.Outcome == history.OK && !o.Output.IsNone():
			if dequeued[o.Key] == nil {
				dequeued[o.Key] = map[string]bool{}
			}
			dequeued[o.Key][o.Output.String()] = true
		case o.Kind == history.ReadLog && o.Input.Len() == 2:
			if o.Outcome == history.OK && o.Invoke >= healed {
				parts[o.Key] = append(parts[o.Key], partOf(o))
			}
		case m.Saw(o), o.Outcome == history.OK && (m.Reads || m.Compares):
			if o.Invoke >= healed {
				lastRead[o.Key] = max(lastRead[o.Key], o.Invoke)
			}
		}
	}
	keys, why := map[string]int{}, "no later read succeeded"
	acknowledged := countUnread(objects.Objects, keys)
	for o := range run.History.Each() {
		m := run.Manifest.Kinds.Of(o.Kind)
		isFinalRead := m.Reads && o.Invoke >= final
		if !m.Changed(o) || hasParts(m, o) || isFinalRead {
			continue
		}
		acknowledged++
		read, any := lastRead[o.Key]
		if any && read >= o.Complete || o.Kind == history.Enqueue && dequeued[o.Key][o.Input.String()] || o.Kind == history.Append && covered(parts[o.Key], o) {
			continue
		}
		keys[o.Key]++
		if o.Kind == history.Enqueue {
			why = "no client dequeued them, and no later dequeue found the queue empty"
		}
	}
	count = xslices.Total(slices.Collect(maps.Values(keys)))
	if count == 0 {
		return "", 0
	}
	where := ""
	if key := slices.Min(slices.Collect(maps.Keys(keys))); key != "" {
		where = fmt.Sprintf(" (including %d on %s)", keys[key], key)
	}
	when := "after the faults"
	if faultless(run) {
		when = "at the end of the run"
	}
	return fmt.Sprintf("%d of %d acknowledged updates were not read back %s%s: %s, so they may or may not be lost.",
		count, acknowledged, when, where, why), count
}

// A part of a log is what one read was about: the offsets from the first to before the end.
type part struct {
	invoke     time.Duration
	first, end int64
}

func partOf(read *history.Operation) part {
	p := part{read.Invoke, read.Input.At(0), math.MaxInt64}
	if n := read.Output.Len(); int64(n/2) >= read.Input.At(1) && n > 1 { // it may have ended later
		p.end = read.Output.At(n-2) + 1
	}
	return p
}

// covered begins with the last parts: final reads are about all of a log, others about its end.
func covered(parts []part, appended *history.Operation) bool {
	for _, p := range slices.Backward(parts) {
		if appended.Output.Len() > 0 && p.invoke >= appended.Complete && p.first <= appended.Output.At(0) && appended.Output.At(0) < p.end {
			return true
		}
	}
	return false
}

// hasParts reports whether an operation names its objects in its input, so that only the account knows them.
func hasParts(m history.Meaning, o *history.Operation) bool {
	return o.Kind == history.Transact || m.Object == "kv" && slices.Contains(kvKinds, o.Kind)
}

var kvKinds = []history.Kind{kv.Get, kv.Range, kv.Put, kv.Delete, kv.Transact}

// countUnread adds the acknowledged updates that no read of their object followed to unread, and returns the number of all.
func countUnread(objects []*account.Object, unread map[string]int) (acknowledged int) {
	for _, object := range objects {
		last := -history.Never
		for _, read := range object.Reads {
			last = max(last, read.Op.Invoke)
		}
		for _, u := range object.Updates {
			if !u.Owed(history.Never) {
				continue
			}
			acknowledged++
			if last < u.Complete {
				unread[object.Part]++
			}
		}
	}
	return acknowledged
}

// withoutOutput saves the account from decoding what a transaction read.
func withoutOutput(o *history.Operation) *history.Operation {
	if o.Kind != history.Transact || o.Input.IsNone() {
		return o
	}
	asked := *o
	asked.Output = history.Value{}
	return &asked
}
