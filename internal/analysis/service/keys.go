package service

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// minFailures is the number of requests that show that a key is not served. Fewer may fail on old connections.
const minFailures = 3

// A KeyOutage is a time in which the reads or the updates of one key kept failing, as when its shard is down.
type KeyOutage struct {
	Span
	Key      string
	Class    opclass.Class
	Failures int
	// Ended reports whether the key was served again.
	Ended bool

	lastFailure time.Duration
	ofKind      bool // whether Key is a kind of operation
}

func (k KeyOutage) compare(other KeyOutage) int {
	return cmp.Or(cmp.Compare(k.From, other.From), cmp.Compare(k.Key, other.Key), cmp.Compare(k.Class, other.Class))
}

// An answerLog says when each node last served a class before some time.
type answerLog interface {
	lastAnswers(class opclass.Class, until time.Duration) iter.Seq2[string, time.Duration]
}

// latestAnswers is the answerLog of a running trial, which is asked only about the present.
type latestAnswers [len(opclass.Classes)]map[string]time.Duration

func (l *latestAnswers) lastAnswers(class opclass.Class, _ time.Duration) iter.Seq2[string, time.Duration] {
	return maps.All(l[class])
}

// Keys follows the keys that fail at nodes which serve other keys. The harness uses it during a trial, to choose what to
// try again and how long to wait, and a Record uses it afterwards. It is not safe for concurrent use.
type Keys struct {
	byKind  bool // whether it follows the kinds of operations instead
	log     answerLog
	latest  latestAnswers
	failing [len(opclass.Classes)]map[string]*failingKey
}

type failingKey struct {
	KeyOutage
	failed map[string]time.Duration // when it last did at each node, while that served other keys
}

// NewKeys returns a tracker for a running trial.
func NewKeys() *Keys {
	k := newKeys(nil)
	k.log = &k.latest
	return k
}

func newKeys(log answerLog) *Keys {
	k := &Keys{log: log}
	for _, class := range opclass.Classes {
		k.latest[class] = map[string]time.Duration{}
		k.failing[class] = map[string]*failingKey{}
	}
	return k
}

// Observe adds a completed operation, which is the given request.
func (k *Keys) Observe(o *history.Operation, q opclass.Request, interval time.Duration) {
	class, measured := q.Measured()
	if !measured {
		return
	}
	if q.Outcome == opclass.Served {
		k.latest[class][q.Node] = max(k.latest[class][q.Node], o.Complete)
	}
	k.observe(o, q, interval)
}

// observe returns the outage that the operation has ended, if any.
func (k *Keys) observe(o *history.Operation, q opclass.Request, interval time.Duration) (ended KeyOutage, ok bool) {
	class, _ := q.Measured()
	answered := q.Outcome == opclass.Served
	if answered && len(k.failing[class]) == 0 {
		return ended, false
	}
	key := k.subjectOf(o)
	if key == "" {
		return ended, false
	}
	if !answered && k.mayFailByDesign(o, q) {
		return ended, false
	}

	if f := k.failing[class][key]; f != nil {
		forgotten := f.forgotten(o.Invoke, interval)
		if answered || forgotten {
			ended = f.KeyOutage
			ok = k.failsEverywhere(f, interval)
			delete(k.failing[class], key)
		}
		if answered && !forgotten { // It ended halfway between the last failure and this answer.
			ended.To = (min(f.To, o.Invoke) + o.Complete) / 2
			ended.Ended = true
		}
	}
	if !answered {
		k.noteFailure(o, class, key, interval)
	}
	return ended, ok
}

// subjectOf returns the key or the kind under which the operation is followed, or "".
func (k *Keys) subjectOf(o *history.Operation) string {
	switch {
	case o.Kind == history.DriverRun:
		return ""
	case k.byKind:
		return string(o.Kind)
	}
	return keyOf(o)
}

// mayFailByDesign reports whether a failure of the operation says nothing about its key or its kind.
func (k *Keys) mayFailByDesign(o *history.Operation, q opclass.Request) bool {
	mayLose := o.Kind == history.Acquire || q.Conditional
	if !k.byKind {
		return mayLose
	}
	lost := mayLose && opclass.IsRefused(o)
	return lost || opclass.MayRefuse(o.Kind)
}

// noteFailure begins or extends the outage of a key. Only a failure at a node that serves other keys can begin one.
func (k *Keys) noteFailure(o *history.Operation, class opclass.Class, key string, interval time.Duration) {
	f := k.failing[class][key]
	var lasted time.Duration
	if f != nil {
		lasted = f.Length()
	}
	alone := k.failedAlone(o, class, silence(interval, lasted))
	if f == nil && !alone {
		return
	}
	if f == nil {
		outage := KeyOutage{Span: Span{o.Invoke, o.Invoke}, Key: key, Class: class, ofKind: k.byKind}
		f = &failingKey{outage, map[string]time.Duration{}}
		k.failing[class][key] = f
	}
	f.To = max(f.To, o.Complete)
	f.lastFailure = max(f.lastFailure, o.Invoke)
	if alone {
		f.failed[o.Node] = max(f.failed[o.Node], o.Complete)
		f.Failures++
	}
}

// failedAlone reports whether the node of a failed operation served others within the given time before and after it.
// A running trial knows only those before.
func (k *Keys) failedAlone(o *history.Operation, class opclass.Class, within time.Duration) bool {
	if !k.serves(o.Node, class, o.Invoke, within) {
		return false
	}
	_, running := k.log.(*latestAnswers)
	return running || k.serves(o.Node, class, o.Invoke+within, within)
}

// keyOf returns the one key that an operation is about, or "".
func keyOf(o *history.Operation) string {
	switch o.Kind {
	case kv.Get, kv.Put, kv.Delete:
		if request, err := kvop.ParseRequest(o); err == nil && !request.Prefix {
			return o.Key + request.Key
		}
		return ""
	case kv.Range, kv.Transact, kv.Compact, kv.Watch:
		return ""
	}
	return o.Key
}

// forgotten reports whether the key has gone untried for so long that it may have been served meanwhile.
func (f *failingKey) forgotten(now, interval time.Duration) bool {
	return now-f.To > silence(interval, f.Length())
}

// serves reports whether the node has served some request of the class within the given time before now.
func (k *Keys) serves(node string, class opclass.Class, now, within time.Duration) bool {
	for other, last := range k.log.lastAnswers(class, now) {
		if other == node {
			return now-last <= within
		}
	}
	return false
}

// failsEverywhere reports whether some nodes have served other keys lately, and the key has failed at each of those.
// A node that refuses the keys of other nodes' shards therefore causes no outage.
func (k *Keys) failsEverywhere(f *failingKey, interval time.Duration) bool {
	lately := f.To - silence(interval, f.Length())
	othersServed := false
	for node, answered := range k.log.lastAnswers(f.Class, f.To) {
		if answered < lately {
			continue
		}
		if failed, ever := f.failed[node]; !ever || failed < lately { // This node may serve the key.
			return false
		}
		othersServed = true
	}
	return othersServed && f.Failures >= minFailures
}

// sorted returns the failing keys of a class, the one that began first at the front.
func (k *Keys) sorted(class opclass.Class) (all []*failingKey) {
	all = slices.Collect(maps.Values(k.failing[class]))
	slices.SortFunc(all, func(a, b *failingKey) int { return a.compare(b.KeyOutage) })
	return all
}

// unfinished returns the outages that no answer has ended.
func (k *Keys) unfinished(interval time.Duration) (outages []KeyOutage) {
	for _, class := range opclass.Classes {
		for _, f := range k.sorted(class) {
			if k.failsEverywhere(f, interval) {
				outages = append(outages, f.KeyOutage)
			}
		}
	}
	return outages
}

// forget drops the keys that are no longer tried.
func (k *Keys) forget(now, interval time.Duration) {
	for _, class := range opclass.Classes {
		for key, f := range k.failing[class] {
			if f.forgotten(now, interval) {
				delete(k.failing[class], key)
			}
		}
	}
}

// Failing reports whether some key is still being tried, and fails everywhere.
func (k *Keys) Failing(now, interval time.Duration) bool {
	k.forget(now, interval)
	return len(k.unfinished(interval)) > 0
}

// InDoubt reports whether some key that began to fail before the given time has failed since the healing, and has been neither
// served nor given up. Too few requests may have gone to it yet to show that it fails everywhere.
func (k *Keys) InDoubt(healed, before, now, interval time.Duration) bool {
	k.forget(now, interval)
	for _, class := range opclass.Classes {
		for _, f := range k.failing[class] {
			if f.From < before && f.lastFailure > healed {
				return true
			}
		}
	}
	return false
}

// Due returns the key that has been failing for longest, among those that may be used, if the node should try it again now.
// That is each node that failsEverywhere counts, even one whose own heartbeat is in the failing shard.
func (k *Keys) Due(node string, class opclass.Class, now, interval time.Duration, usable func(key string) bool) (string, bool) {
	if len(k.failing[class]) == 0 {
		return "", false
	}
	k.forget(now, interval)
	for _, f := range k.sorted(class) {
		if usable(f.Key) {
			servesOthers := k.serves(node, class, now, silence(interval, f.Length()))
			return f.Key, servesOthers && now-f.failed[node] >= Pause(0, f.Length())
		}
	}
	return "", false
}
