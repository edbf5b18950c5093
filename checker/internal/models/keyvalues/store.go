package keyvalues

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// An op is a read, an update or a transaction. A single read or update is a transaction of one step.
type op struct {
	*history.Operation
	kv.Txn
	results []kv.Result // of the steps that ran, if it was acknowledged

	// decided means that the op certainly ran, and succeeded says which branch. For an unknown outcome, that is
	// revealed by the operation in revealer.
	decided, succeeded bool
	revealer           part
	revision           int64 // reported or revealed; 0 if unknown
	reported           bool  // the op's own output has the revision
	refuted            bool  // it returned what no state explains, which has been reported
}

func (o *op) branch(succeeded bool) []kv.Step {
	if succeeded {
		return o.Then
	}
	return o.Else
}

// changes reports whether a step of the decided branch certainly changed its key.
func (o *op) changes(step int) bool {
	kind := o.branch(o.succeeded)[step].Kind
	return kind == kv.Put || kind == kv.Delete && o.results != nil && o.results[step].Count > 0
}

// isUpdate reports whether the op certainly changed something.
func (o *op) isUpdate() bool {
	for i := range o.branch(o.succeeded) {
		if o.decided && o.changes(i) {
			return true
		}
	}
	return false
}

// onlyReads reports whether neither branch could change anything.
func (o *op) onlyReads() bool {
	updates := func(s kv.Step) bool { return !kvop.IsRead(s) }
	return !slices.ContainsFunc(o.Then, updates) && !slices.ContainsFunc(o.Else, updates)
}

// A put is the step that wrote a value.
type put struct {
	by        *op
	key       string
	succeeded bool // the branch
}

// A stream is one watch with the polls of its process that followed.
type stream struct {
	opened *history.Operation
	query  kv.Query
	start  int64 // the first revision that its request or reply promises; 0 if unknown
	polls  []*history.Operation
	reads  []*op // acknowledged reads of the same process meanwhile

	begun        bool  // learn has seen its first event or progress notification
	begins       int64 // the revision that this gives a watch from now; 0 if none
	beginning    part  // the batch that shows begins
	unrevisioned bool  // some of its events have no revision
}

// A store is the history of one namespace.
type store struct {
	claim policy.Policy
	findings
	parser kvop.PollParser
	ops    []*op // by invocation, without those that failed
	puts   map[int64]put
	keys   []string      // that any step may have written, sorted
	used   kvop.Features // by acknowledged operations

	// unwatched is why some events cannot be checked, which does not prevent checking the rest.
	unwatched error

	deleters  map[string][]*op // that may have deleted each key, by invocation
	changes   []change         // the known ones, by revision and key
	completed []point          // by time
	replays   bool
	hasEvents bool
	caughtUp  int // watches that had delivered everything at the end

	// allDeleters is like deleters, but also has the deletes that found nothing, perhaps on a stale replica.
	allDeleters map[string][]*op
	stale       counts.Bounds      // the reads that revisions or single keys show to be stale, whichever are more
	lost        []model.LostUpdate // those that single keys show

	// These are for streams without revisions.
	hasUnrevisioned bool
	effects         []*effect            // by their earliest time
	lastSeen        map[int64]*op        // by value
	sightings       map[int64][]sighting // by value, in the streams that have been checked
}

func parse(run *history.Run, name string, operations []*history.Operation) (*store, error) {
	s := &store{findings: newFindings(run, name), puts: map[int64]put{}, ops: make([]*op, 0, len(operations))}
	s.deleters, s.sightings = map[string][]*op{}, map[int64][]sighting{}
	keys, open := map[string]string{}, map[int]*stream{}
	for _, o := range operations {
		if err := s.parseOne(o, keys, open); err != nil {
			return nil, fmt.Errorf("p%d's %s at %s cannot be checked: %w", o.Process, o.Kind, timespan.InSeconds(o.Invoke), err)
		}
	}
	s.keys = slices.Sorted(maps.Keys(keys))
	return s, nil
}

func (s *store) parseOne(recorded *history.Operation, keys map[string]string, open map[int]*stream) error {
	request, err := kvop.ParseRequest(recorded)
	var reply kvop.Reply
	acknowledged, watch := recorded.Outcome == history.OK, open[recorded.Process]
	if acknowledged && err == nil && recorded.Kind != kv.Events {
		reply, err = kvop.ParseReply(&request, recorded.Output)
	}
	if err != nil {
		return err
	}
	if acknowledged {
		s.used |= request.Features()
	}
	switch recorded.Kind {
	case kv.Grant, kv.Renew:
		return errors.New("it belongs to the lease model")
	case kv.Compact:
	case kv.Watch:
		delete(open, recorded.Process)
		if acknowledged {
			watch = &stream{opened: recorded, query: request.Query, start: request.Revision}
			if watch.start == 0 && reply.Revision != 0 {
				watch.start = reply.Revision + 1
			}
			open[recorded.Process], s.streams = watch, append(s.streams, watch)
		}
	case kv.Events:
		if acknowledged && watch != nil {
			watch.polls = append(watch.polls, recorded)
		} else if acknowledged && s.unwatched == nil {
			s.unwatched = s.checkUnwatched(recorded)
		}
	default:
		o := newOp(recorded, request, reply.Result)
		if acknowledged && watch != nil && request.Txn == nil && o.onlyReads() {
			watch.reads = append(watch.reads, o)
		}
		return s.addOp(o, keys)
	}
	return nil
}

// checkUnwatched returns an error unless a poll that belongs to no watch is empty.
func (s *store) checkUnwatched(o *history.Operation) error {
	if poll, err := s.parser.Parse(o.Output); err == nil && len(poll.Batches) == 0 {
		return nil
	}
	return court.Reason(fmt.Sprintf("p%d's events at %s cannot be checked, because that process has no acknowledged watch in this namespace before them", o.Process, timespan.InSeconds(o.Invoke)))
}

func newOp(recorded *history.Operation, request kvop.Request, result kv.Result) *op {
	o := &op{Operation: recorded, decided: recorded.Outcome == history.OK, succeeded: true, revision: result.Revision, reported: result.Revision != 0}
	if request.Txn != nil {
		o.Txn, o.succeeded, o.results = *request.Txn, result.Succeeded, result.Steps
		return o
	}
	o.Then = []kv.Step{request.Step}
	if o.decided {
		o.results = []kv.Result{result}
	}
	return o
}

func (s *store) addOp(o *op, keys map[string]string) error {
	for _, succeeded := range []bool{true, false} {
		for i := range o.branch(succeeded) {
			step := &o.branch(succeeded)[i]
			if known, seen := keys[step.Key]; seen {
				step.Key = known // comparing with one copy of each key avoids most cache misses
			}
			if step.Kind != kv.Put {
				continue
			}
			other, repeated := s.puts[step.Value]
			if repeated && other.by.Outcome != history.Fail && o.Outcome != history.Fail {
				return fmt.Errorf("the value %d is put twice, but each put needs its own", step.Value)
			}
			if !repeated || o.Outcome != history.Fail {
				s.puts[step.Value], keys[step.Key] = put{o, step.Key, succeeded}, step.Key
			}
		}
	}
	if o.Outcome != history.Fail && (o.decided || !o.onlyReads()) {
		s.ops = append(s.ops, o)
	}
	return nil
}

// matching returns the keys that the query selects.
func (s *store) matching(q kv.Query) []string {
	first, found := slices.BinarySearch(s.keys, q.Key)
	end := first
	if found {
		end++
	}
	for q.Prefix && end < len(s.keys) && strings.HasPrefix(s.keys[end], q.Key) {
		end++
	}
	return s.keys[first:end]
}

// reportsRevisions reports whether the outputs determine the order of all acknowledged operations. A store may
// have the revision 0 until its first update.
func (s *store) reportsRevisions() bool {
	firstUpdate, reported := history.Never, false
	for _, o := range s.ops {
		if o.Outcome == history.OK && o.isUpdate() {
			firstUpdate = min(firstUpdate, o.Complete)
		}
	}
	for _, o := range s.ops {
		reported = reported || o.reported
		if o.Outcome == history.OK && !o.isPlaced(firstUpdate) {
			return false
		}
	}
	return reported
}

func (o *op) isPlaced(firstUpdate time.Duration) bool {
	for i, step := range o.branch(o.succeeded) {
		if step.Kind == kv.Delete && o.results[i].Count == kv.Uncounted || !o.reported && len(o.results[i].Entries)+max(o.results[i].Count, 0) > 0 {
			return false
		}
	}
	return o.reported || !o.isUpdate() && o.Invoke <= firstUpdate
}
