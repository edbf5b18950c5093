// Package topics checks histories of Kafka-style logs: sends, polls and changes of a consumer's
// assignment. checker.Kafka defines the anomalies.
package topics

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// A record is one message as a send or a poll reported it.
type record struct {
	by            *history.Operation
	offset, value int64
	placed        bool // the offset is known
	polled        bool // not sent
}

// A step is two records that one client sent, or polled, one directly after the other.
type step struct {
	from, to   record
	reassigned bool // in between, in a consumer group, so it may have returned to the beginning
}

// A partition is the history of one key.
type partition struct {
	sends, polled []record // by invocation
	pollSteps     []step
}

// A client is what one process has done so far.
type client struct {
	// subscribed means that the system may move the consumer between any two operations.
	subscribed bool
	polled     map[string]record  // the last of each key
	assigned   *history.Operation // the last assign
	grouped    bool               // some client subscribes, so there is a consumer group
}

// A split is a history by key.
type split struct {
	partitions map[string]*partition
	unsure     *history.Operation // the first poll with unknown outcome
	// observed are the operations of which a successful poll returned a message.
	observed map[*history.Operation]bool
}

// Decide checks a history of sends and polls.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Log) {
	answer, total := model.NewAnswer(), &counts.Log{}
	s := split{partitions: map[string]*partition{}}
	if err := s.read(ctx, run); err != nil {
		answer.Left(err, "the log", len(run.History.Operations), budget)
		return answer, total
	}
	cutOff := model.FinalBegins(run) == model.CutOff
	answer.Keys = len(s.partitions)
	flows := s.flows()
	cycles := cyclesOf(flows)
	s.observed = map[*history.Operation]bool{}
	for _, f := range flows {
		s.observed[f.send.by] = true
	}
	for _, key := range slices.Sorted(maps.Keys(s.partitions)) {
		answer.Decided(model.Polynomial, "messages are sent once", key)
		p := s.partitions[key]
		c := check{partition: p, total: total, found: model.Evident{Key: key}, unsure: s.unsure, observed: s.observed, cutOff: cutOff}
		err := ctx.Err()
		if err == nil {
			c.reportCycles(cycles[key])
			before := total.Lost
			err = c.run()
			answer.Lost.AtLeast(key, counts.Bounds{Certain: total.Lost - before})
		}
		answer.Add(run, c.found.Confirmed(), err, fmt.Sprintf("key %q", key), len(p.sends)+len(p.polled), budget)
	}
	if len(s.partitions) == 0 {
		answer.Left(court.Reason("no message was sent or polled"), "the log", 0, budget)
	}
	return answer, total
}

func (s *split) read(ctx context.Context, run *history.Run) error {
	operations := model.Pointers(run.History.Operations)
	slices.SortStableFunc(operations, history.ByInvocation)
	subscribes := slices.ContainsFunc(operations, func(o *history.Operation) bool { return o.Kind == history.Subscribe })
	clients := map[int]*client{}
	for _, o := range operations {
		c := clients[o.Process]
		if c == nil {
			c = &client{subscribed: subscribes, grouped: subscribes, polled: map[string]record{}}
			clients[o.Process] = c
		}
		var err error
		switch {
		case o.Kind == history.Send:
			err = s.send(o, o.Output)
		case o.Kind == history.Poll:
			err = s.poll(c, o, o.Output)
		case o.Kind == history.SendPoll:
			err = s.sendPoll(c, o)
		case o.Kind == history.Assign && o.Outcome == history.OK && !c.subscribed:
			err = c.assign(o)
		case o.Kind == history.Describe, o.Kind == history.Assign && o.Outcome == history.Fail:
		case o.Kind == history.Reconnect || o.Outcome != history.OK:
			clear(c.polled)
			c.subscribed = c.subscribed || o.Kind == history.Subscribe
		default:
			clear(c.polled)
			c.subscribed = o.Kind == history.Subscribe
		}
		if err != nil {
			return court.Reason(fmt.Sprintf("p%d's %s at %s %v", o.Process, o.Kind, timespan.InSeconds(o.Invoke), err))
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

func (s *split) of(key string) *partition {
	if s.partitions[key] == nil {
		s.partitions[key] = &partition{}
	}
	return s.partitions[key]
}

// A message is [key, offset, value].
type message [3]json.RawMessage

func keyOf(raw json.RawMessage) (key string) {
	if json.Unmarshal(raw, &key) != nil {
		return string(raw)
	}
	return key
}

func (m message) parse(by *history.Operation) (key string, r record, err error) {
	var offset, value *int64
	if cmp.Or(json.Unmarshal(m[1], &offset), json.Unmarshal(m[2], &value)) != nil || value == nil {
		return "", r, fmt.Errorf("has the message %.60s; want [key, offset, value] with an integer value", m)
	}
	r = record{by: by, value: *value, placed: offset != nil}
	if r.placed {
		r.offset = *offset
	}
	return keyOf(m[0]), r, nil
}

// assign forgets the positions of the keys that the consumer gives up.
func (c *client) assign(o *history.Operation) error {
	var keys []json.RawMessage
	if !o.Input.IsNone() && o.Input.Decode(&keys) != nil {
		return fmt.Errorf("has input %.60s; want a list of keys", o.Input)
	}
	kept := map[string]record{}
	for _, raw := range keys {
		if r, ok := c.polled[keyOf(raw)]; ok {
			kept[keyOf(raw)] = r
		}
	}
	c.polled, c.assigned = kept, o
	return nil
}

func (s *split) sendPoll(c *client, o *history.Operation) error {
	var parts struct{ Sent, Polled history.Value }
	if !o.Output.IsNone() && (o.Output.Decode(&parts) != nil || parts.Sent.IsNone() && !o.Input.IsNone()) {
		return fmt.Errorf(`has output %.60s; want {"sent": messages, "polled": batches}`, o.Output)
	}
	return cmp.Or(s.send(o, parts.Sent), s.poll(c, o, parts.Polled))
}

func (s *split) send(o *history.Operation, output history.Value) error {
	var asked, placed []message
	if o.Input.Decode(&asked) != nil || !output.IsNone() && (output.Decode(&placed) != nil || len(placed) > len(asked) || len(placed) < len(asked) && o.Outcome == history.OK) {
		return fmt.Errorf("has input %.60s and output %.60s; want the same list of [key, offset, value] in both", o.Input, output)
	}
	for i, m := range asked {
		key, r, err := m.parse(o)
		if err != nil {
			return err
		}
		r.placed = false
		if i < len(placed) && o.Outcome != history.Fail {
			sameKey, same, err := placed[i].parse(o)
			if err != nil || sameKey != key || same.value != r.value {
				return cmp.Or(err, fmt.Errorf("acknowledges %.60s instead of %.60s", placed[i], m))
			}
			r = same
		}
		p := s.of(key)
		p.sends = append(p.sends, r)
	}
	return nil
}

// poll also takes the messages of unsuccessful operations, because a consumer must return the
// log's contents even if its transaction aborts later.
func (s *split) poll(c *client, o *history.Operation, output history.Value) error {
	if o.Outcome == history.Info && s.unsure == nil {
		s.unsure = o
	}
	var batches [][]message
	if !output.IsNone() && output.Decode(&batches) != nil {
		return fmt.Errorf("has output %.60s; want a list of batches of [key, offset, value]", output)
	}
	if o.Outcome == history.Info || o.Outcome == history.Fail && len(batches) > 0 {
		defer clear(c.polled) // the consumer may have advanced, or have been rewound
	}
	if c.subscribed {
		clear(c.polled)
	}
	rebalanced := map[string]bool{}
	for _, batch := range batches {
		for _, m := range batch {
			if string(m[1]) == "null" && string(m[2]) == "null" {
				rebalanced[keyOf(m[0])] = true
				delete(c.polled, keyOf(m[0]))
				continue
			}
			key, r, err := m.parse(o)
			if err != nil || !r.placed {
				return cmp.Or(err, fmt.Errorf("returned the message %.60s without an offset", m))
			}
			r.polled = true
			p := s.of(key)
			p.polled = append(p.polled, r)
			if before, ok := c.polled[key]; ok && !rebalanced[key] {
				p.pollSteps = append(p.pollSteps, step{before, r, c.grouped && c.assigned != nil && history.ByInvocation(before.by, c.assigned) < 0})
			}
			c.polled[key] = r
		}
	}
	return nil
}
