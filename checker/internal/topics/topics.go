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

	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A record is one message as a send or a poll reported it.
type record struct {
	by            *history.Operation
	offset, value int64
	placed        bool // the offset is known
}

// A step is two records that one client sent, or polled, one directly after the other.
type step struct{ from, to record }

// A partition is the history of one key.
type partition struct {
	sends, polled        []record // by invocation
	sendSteps, pollSteps []step
}

// A client is what one process has done so far.
type client struct {
	// subscribed means that the system may move the consumer between any two polls.
	subscribed   bool
	sent, polled map[string]record // the last of each key
}

// A split is a history by key.
type split struct {
	partitions map[string]*partition
	unsure     *history.Operation // the first poll with unknown outcome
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
	for _, key := range slices.Sorted(maps.Keys(s.partitions)) {
		answer.Decided(model.Polynomial, "messages are sent once", key)
		p := s.partitions[key]
		c := check{partition: p, total: total, found: model.Evident{Key: key}, unsure: s.unsure, cutOff: cutOff}
		err := ctx.Err()
		if err == nil {
			err = c.run()
		}
		answer.Add(run, c.found.Confirmed(), err, fmt.Sprintf("key %q", key), len(p.sends)+len(p.polled), budget)
	}
	if len(s.partitions) == 0 {
		answer.Left(court.Reason("no message was sent or polled"), "the log", 0, budget)
	}
	answer.LostCommits = counts.Bounds{Certain: total.Lost, Possible: total.Lost}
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
			c = &client{subscribed: subscribes, sent: map[string]record{}, polled: map[string]record{}}
			clients[o.Process] = c
		}
		var err error
		switch {
		case o.Kind == history.Send:
			err = s.send(c, o)
		case o.Kind == history.Poll:
			err = s.poll(c, o)
		case o.Kind == history.Describe:
		case o.Kind == history.Reconnect || o.Outcome != history.OK:
			clear(c.polled)
			c.subscribed = c.subscribed || o.Kind == history.Subscribe
		default:
			clear(c.polled)
			c.subscribed = o.Kind == history.Subscribe
		}
		if err != nil {
			return court.Reason(fmt.Sprintf("p%d's %s at %s %v", o.Process, o.Kind, sentence.Seconds(o.Invoke), err))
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

func (m message) parse(by *history.Operation) (key string, r record, err error) {
	var offset, value *int64
	if json.Unmarshal(m[0], &key) != nil {
		key = string(m[0])
	}
	if cmp.Or(json.Unmarshal(m[1], &offset), json.Unmarshal(m[2], &value)) != nil || value == nil {
		return "", r, fmt.Errorf("has the message %.60s; want [key, offset, value] with an integer value", m)
	}
	r = record{by: by, value: *value, placed: offset != nil}
	if r.placed {
		r.offset = *offset
	}
	return key, r, nil
}

func (s *split) send(c *client, o *history.Operation) error {
	var asked, placed []message
	if o.Input.Decode(&asked) != nil || !o.Output.IsNone() && (o.Output.Decode(&placed) != nil || len(placed) != len(asked)) {
		return fmt.Errorf("has input %.60s and output %.60s; want the same list of [key, offset, value] in both", o.Input, o.Output)
	}
	for i, m := range asked {
		key, r, err := m.parse(o)
		if err != nil {
			return err
		}
		if r.placed = false; placed != nil && o.Outcome == history.OK {
			sameKey, same, err := placed[i].parse(o)
			if err != nil || sameKey != key || same.value != r.value {
				return cmp.Or(err, fmt.Errorf("acknowledges %.60s instead of %.60s", placed[i], m))
			}
			r = same
		}
		p := s.of(key)
		p.sends = append(p.sends, r)
		if !r.placed {
			continue
		}
		if before, ok := c.sent[key]; ok {
			p.sendSteps = append(p.sendSteps, step{before, r})
		}
		c.sent[key] = r
	}
	return nil
}

func (s *split) poll(c *client, o *history.Operation) error {
	if o.Outcome != history.OK { // the consumer may have advanced before the error
		clear(c.polled)
		if o.Outcome == history.Info && s.unsure == nil {
			s.unsure = o
		}
		return nil
	}
	var batches [][]message
	if !o.Output.IsNone() && o.Output.Decode(&batches) != nil {
		return fmt.Errorf("has output %.60s; want a list of batches of [key, offset, value]", o.Output)
	}
	for _, batch := range batches {
		if c.subscribed {
			clear(c.polled)
		}
		for _, m := range batch {
			key, r, err := m.parse(o)
			if err != nil || !r.placed {
				return cmp.Or(err, fmt.Errorf("returned the message %.60s without an offset", m))
			}
			p := s.of(key)
			p.polled = append(p.polled, r)
			if before, ok := c.polled[key]; ok {
				p.pollSteps = append(p.pollSteps, step{before, r})
			}
			c.polled[key] = r
		}
	}
	return nil
}
