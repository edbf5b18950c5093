package jepsen

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// kafkaFunctions are those of jepsen.tests.kafka and of Maelstrom's kafka workload.
var kafkaFunctions = map[string]function{
	"send":                   {history.Send, sent, sent},
	"poll":                   {history.Poll, pollsOnly, polled},
	"assign":                 {history.Assign, partitionKeys, nothing},
	"subscribe":              {history.Subscribe, partitionKeys, nothing},
	"crash":                  {history.Reconnect, nothing, nothing},
	"debug-topic-partitions": {history.Describe, nothing, nothing},
	"txn":                    {history.SendPoll, sent, sentAndPolled},
}

// kafkaFunction returns the :f that fits the micro-operations of a value: "send", "poll", or
// "txn" if it has both.
func kafkaFunction(d datum) string {
	steps := d.untagged().items
	if slices.ContainsFunc(steps, func(step datum) bool { return microName(step) != microName(steps[0]) }) {
		return "txn"
	}
	return microName(steps[0])
}

// isKafka reports whether a value starts with a :send or :poll micro-operation.
func isKafka(d datum) bool {
	steps := d.untagged().items
	return len(steps) > 0 && (microName(steps[0]) == "send" || microName(steps[0]) == "poll")
}

// microName returns the function of a micro-operation, or "".
func microName(d datum) string {
	d = d.untagged()
	if d.kind != vector && d.kind != list || len(d.items) == 0 {
		return ""
	}
	return d.items[0].text
}

// microOperations returns the arguments of each micro-operation with a name, "send" or "poll".
func microOperations(d datum, name string) ([][]datum, error) {
	const forms = "[:send key value] or " + pollForm
	steps := d.untagged()
	if steps.kind != vector && steps.kind != list {
		return nil, fmt.Errorf("has :value %.40s; want a vector of %s", d, forms)
	}
	var all [][]datum
	for _, step := range steps.items {
		is, items := microName(step), step.untagged().items
		if wellFormed := is == "send" && len(items) == 3 || is == "poll" && len(items) <= 2; !wellFormed {
			return nil, fmt.Errorf("has the micro-operation %.40s; want %s", step, forms)
		}
		if is == name {
			all = append(all, items[1:])
		}
	}
	return all, nil
}

// kafkaMessage converts a key and [offset value], or a value alone, to [key, offset, value].
func kafkaMessage(n *numbers, key, d datum) ([]any, error) {
	name, err := transactionKey(key)
	if err != nil {
		return nil, err
	}
	var offset any
	if isPair(d) && (d.items[0].kind == integer || d.items[0].kind == null) {
		if d.items[0].kind == integer {
			offset = d.items[0].number
		}
		d = d.items[1]
	}
	value, err := n.of(d)
	return []any{name, offset, value}, err
}

func sent(n *numbers, d datum) (history.Value, error) {
	steps, err := microOperations(d, "send")
	if err != nil {
		return history.Value{}, err
	}
	messages := []any{}
	for _, step := range steps {
		message, err := kafkaMessage(n, step[0], step[1])
		if err != nil {
			return history.Value{}, err
		}
		messages = append(messages, message)
	}
	return history.JSON(messages), nil
}

const pollForm = "[:poll {key [[offset value] …]}]"

func pollsOnly(_ *numbers, d datum) (history.Value, error) {
	if d.kind <= null {
		return history.Value{}, nil
	}
	_, err := microOperations(d, "poll")
	return history.Value{}, err
}

func polled(n *numbers, d datum) (history.Value, error) {
	steps, err := microOperations(d, "poll")
	if err != nil {
		return history.Value{}, err
	}
	batches := []any{}
	for _, step := range steps {
		if len(step) == 0 || step[0].kind == null {
			continue
		}
		batch, err := polledBatch(n, step[0].untagged())
		if err != nil {
			return history.Value{}, err
		}
		if len(batch) > 0 {
			batches = append(batches, batch)
		}
	}
	return history.JSON(batches), nil
}

func sentAndPolled(n *numbers, d datum) (history.Value, error) {
	messages, err := sent(n, d)
	if err != nil {
		return history.Value{}, err
	}
	batches, err := polled(n, d)
	return history.JSON(map[string]history.Value{"sent": messages, "polled": batches}), err
}

// partialOutput returns the offsets and messages in the completion of an unsuccessful call, if any.
func partialOutput(n *numbers, f function, c *call) (history.Value, error) {
	if !isKafka(c.output) || equal(&c.output, &c.input) {
		return history.Value{}, nil
	}
	return f.output(n, c.output)
}

// withRebalances returns the output of an operation with a first batch that has [key, null, null]
// for each key in its :rebalance-log. See history.Poll.
func withRebalances(o *history.Operation, log datum) (history.Value, error) {
	if o.Output.IsNone() || o.Kind != history.Poll && o.Kind != history.SendPoll {
		return o.Output, nil
	}
	var marks []any
	for _, event := range log.untagged().items {
		for _, item := range event.untagged().field("keys").untagged().items {
			key, err := transactionKey(item)
			if err != nil {
				return o.Output, err
			}
			marks = append(marks, []any{key, nil, nil})
		}
	}
	if len(marks) == 0 {
		return o.Output, nil
	}
	var batches []history.Value
	if o.Kind == history.Poll {
		err := o.Output.Decode(&batches)
		return history.JSON(slices.Insert(batches, 0, history.JSON(marks))), err
	}
	var parts struct {
		Sent   history.Value
		Polled []history.Value
	}
	err := o.Output.Decode(&parts)
	return history.JSON(map[string]any{"sent": parts.Sent, "polled": slices.Insert(parts.Polled, 0, history.JSON(marks))}), err
}

// rebalanceLog is the :rebalance-log that Write gives to a completion, or the zero datum.
func rebalanceLog(o *history.Operation) datum {
	if o.Kind != history.Poll && o.Kind != history.SendPoll || o.Output.IsNone() {
		return datum{}
	}
	batches, keys := jsonDatum(o.Output), datum{kind: vector}
	if o.Kind == history.SendPoll {
		batches = batches.field("polled")
	}
	for _, batch := range batches.items {
		for _, m := range xslices.Filter(batch.items, isRebalance) {
			keys.items = append(keys.items, keyDatum(m.items[0]))
		}
	}
	if len(keys.items) == 0 {
		return datum{}
	}
	return datum{kind: vector, items: []datum{{kind: mapping, items: []datum{{kind: keyword, text: "keys"}, keys}}}}
}

func isRebalance(message datum) bool {
	return len(message.items) == 3 && message.items[1].kind <= null && message.items[2].kind <= null
}

// keyDatum is what transactionKey reads.
func keyDatum(d datum) datum {
	if d.kind == text && looksLikeEDN(d.text) {
		d.kind = literal
	}
	return d
}

func lacksPollResult(c call) bool {
	return c.outcome == history.OK && slices.ContainsFunc(c.output.untagged().items, func(step datum) bool {
		return microName(step) == "poll" && len(step.untagged().items) == 1
	}) && isKafka(c.input)
}

func polledBatch(n *numbers, d datum) (batch []any, err error) {
	if d.kind != mapping {
		return nil, fmt.Errorf("returned %.40s; want %s", d, pollForm)
	}
	for entry := range slices.Chunk(d.items, 2) {
		records := entry[len(entry)-1].untagged()
		if records.kind != vector && records.kind != list && records.kind != null {
			return nil, fmt.Errorf("returned %.40s; want %s", d, pollForm)
		}
		for _, record := range records.items {
			if !isPair(record) || record.items[0].kind != integer {
				return nil, fmt.Errorf("returned the message %.40s; want [offset value]", record)
			}
			message, err := kafkaMessage(n, entry[0], record)
			if err != nil {
				return nil, err
			}
			batch = append(batch, message)
		}
	}
	return batch, nil
}

func partitionKeys(_ *numbers, d datum) (history.Value, error) {
	keys := []any{}
	for _, item := range d.untagged().items {
		key, err := transactionKey(item)
		if err != nil {
			return history.Value{}, err
		}
		keys = append(keys, key)
	}
	return history.JSON(keys), nil
}

// carriesMessages tells Kafka-style operations from custom ones with the same names.
func carriesMessages(o *history.Operation) bool {
	var sent [][3]any
	var polled [][][3]any
	return o.Kind == history.SendPoll || o.Kind == history.Send && o.Input.Decode(&sent) == nil && len(sent) > 0 && sent[0][1] == nil ||
		o.Kind == history.Poll && o.Output.Decode(&polled) == nil && len(polled) > 0
}

// kafkaDatums returns the values that Write gives to the invocation and the completion of a
// Kafka-style operation.
func kafkaDatums(o *history.Operation) (input, output datum) {
	of := func(items ...datum) datum { return datum{kind: vector, items: items} }
	key := keyDatum
	messages := func(d datum) []datum {
		return slices.DeleteFunc(d.items, func(m datum) bool { return len(m.items) != 3 || isRebalance(m) })
	}
	input, output = of(), of()
	switch name := (datum{kind: keyword, text: string(o.Kind)}); o.Kind {
	case history.SendPoll:
		var parts struct{ Sent, Polled history.Value }
		_ = o.Output.Decode(&parts) // without an output, both are empty
		input, output = kafkaDatums(&history.Operation{Kind: history.Send, Input: o.Input, Output: parts.Sent})
		polls, batches := kafkaDatums(&history.Operation{Kind: history.Poll, Output: parts.Polled})
		input.items, output.items = append(input.items, polls.items...), append(output.items, batches.items...)
	case history.Send:
		input.items = xslices.Map(messages(jsonDatum(o.Input)), func(m datum) datum { return of(name, key(m.items[0]), m.items[2]) })
		output.items = xslices.Map(messages(jsonDatum(o.Output)), func(m datum) datum { return of(name, key(m.items[0]), of(m.items[1:]...)) })
	case history.Poll:
		input = of(of(name))
		for _, batch := range jsonDatum(o.Output).items {
			byKey, at := datum{kind: mapping}, map[string]int{}
			for _, m := range messages(batch) {
				k := m.items[0].String()
				if at[k] == 0 {
					byKey.items = append(byKey.items, key(m.items[0]), of())
					at[k] = len(byKey.items) - 1
				}
				byKey.items[at[k]].items = append(byKey.items[at[k]].items, of(m.items[1:]...))
			}
			if len(byKey.items) > 0 || len(batch.items) == 0 {
				output.items = append(output.items, of(name, byKey))
			}
		}
		if len(output.items) == 0 {
			output = of(of(name, datum{kind: mapping}))
		}
	default:
		input.items = xslices.Map(jsonDatum(o.Input).items, key)
		output = datum{}
	}
	return input, output
}
