package history

import (
	"cmp"
	"strings"
)

// Delete removes a register's value, so that a Read finds nothing. It has no input or output, and
// also succeeds if there is no value.
const Delete Kind = "delete"

// CreateIfAbsent writes the value in its Input to a register that has none. It is a CompareAndSet that expects
// absence: one that fails without an Error found a value, and may have that as its Output.
const CreateIfAbsent Kind = "create-if-absent"

// Remove takes the element in its Input out of a set. It also succeeds if the set does not have it.
const Remove Kind = "remove"

// The operations of Kafka-style logs. They have no Key, because one call may involve several. A
// message is [key, offset, value]: a string or an integer, an integer or null, and an integer.
// In a batch, [key, null, null] means that the key was rebalanced during the operation.
// An unsuccessful operation may have the part of its Output that the client had received.
const (
	Send      Kind = "send"      // Input a list of messages without offsets; Output the same with offsets
	Poll      Kind = "poll"      // Output a list of batches, each a list of messages
	SendPoll  Kind = "send-poll" // a transaction: Input as for Send; Output {"sent": as for Send, "polled": as for Poll}
	Assign    Kind = "assign"    // Input the keys that the consumer polls from now on
	Subscribe Kind = "subscribe" // like Assign, but the system may rebalance the keys at any time
	Reconnect Kind = "reconnect" // the client discards its consumer and its position
	Describe  Kind = "describe"  // the client fetches metadata, which is not checked
)

// Any stands for any number of values.
const Any = -1

// A Meaning is what is known of a kind of operation.
type Meaning struct {
	// Object is what it works on, such as "register" or "queue".
	Object string `json:"object,omitempty"`
	// Reads: an acknowledged one tells what is there.
	Reads bool `json:"reads,omitempty"`
	// Updates: an acknowledged one changes what is there, or gives what nobody else
	// gets. A Dequeue counts among those that read; a Release may rightly be refused
	// for ever; a Use is not of the system.
	Updates bool `json:"updates,omitempty"`
	// Grants: an acknowledged one gives something that nobody else gets, or takes it
	// back, which only a leader can do.
	Grants bool `json:"grants,omitempty"`
	// Compares: its input is the value that it expects, and a new one; one that fails
	// has changed nothing, and outputs what it saw, where the system tells. A
	// CreateIfAbsent expects no value, so its input is only the new one.
	Compares bool `json:"compares,omitempty"`
	// Input is how many integers it takes, Output how many it returns at most; or Any.
	Input  int `json:"input,omitempty"`
	Output int `json:"output,omitempty"`
	// Jepsen is its name in Jepsen's histories; empty if it is the kind itself.
	Jepsen string `json:"jepsen,omitempty"`
	// Words tell of it in sentences.
	Words Words `json:"words,omitzero"`
}

// Words tell of an operation. In them, {object} stands for what it worked on ("k3", "the
// queue"), {name} for the same without an article, {input} and {output} for its values, and
// {expected} and {new} for the two that a compare-and-set takes. A kind of a user's own needs
// only Did, and Bare if a value may be missing; the rest is for what this module's models find.
type Words struct {
	// Did is what one did that was acknowledged, after who: "wrote {object} = {input}".
	Did string `json:"did,omitempty"`
	// Bare is Did where a value that Did names is missing: "found {object} empty".
	Bare string `json:"bare,omitempty"`
	// Had is what had been acknowledged: "{object} = {input}".
	Had string `json:"had,omitempty"`
	// Asked is what one was to do, after whose it was: "write of {object} = {input}".
	Asked string `json:"asked,omitempty"`
	// Made is what nobody ever did if one saw what never was: "wrote".
	Made string `json:"made,omitempty"`
}

// Kinds are what the kinds of a workload mean, beside those of this package or
// instead of them. The workload's trial writes them into the Manifest.
type Kinds map[Kind]Meaning

var builtIn = Kinds{
	Read: {Object: "register", Reads: true, Output: 1,
		Words: Words{Did: "read {object} = {output}", Bare: "found no {name}", Made: "wrote"}},
	Write: {Object: "register", Updates: true, Input: 1, Output: 1,
		Words: Words{Did: "wrote {object} = {input}", Had: "{object} = {input}", Asked: "write of {object} = {input}"}},
	CompareAndSet: {Object: "register", Updates: true, Compares: true, Input: 2, Output: 1,
		Words: Words{Did: "swapped {object} from {expected} to {new}", Had: "the swap of {object} from {expected} to {new}", Asked: "swap of {object} from {expected} to {new}", Made: "wrote"}},
	CreateIfAbsent: {Object: "register", Updates: true, Compares: true, Input: 1, Output: 1, Jepsen: "cas",
		Words: Words{Did: "created {object} = {input}", Had: "the create of {object} = {input}", Asked: "create of {object} = {input}"}},
	Delete: {Object: "register", Updates: true,
		Words: Words{Did: "deleted {object}", Had: "the delete of {object}", Asked: "delete of {object}"}},
	Send:      {Object: "kafka", Updates: true, Input: Any, Output: Any, Words: Words{Did: "sent {output}", Bare: "sent {input}"}},
	Poll:      {Object: "kafka", Reads: true, Input: Any, Output: Any, Words: Words{Did: "polled {output}", Bare: "polled nothing"}},
	SendPoll:  {Object: "kafka", Reads: true, Updates: true, Input: Any, Output: Any, Jepsen: "txn", Words: Words{Did: "ran {output}", Bare: "ran a transaction that sends {input}"}},
	Assign:    {Object: "kafka", Input: Any, Words: Words{Did: "assigned itself {input}"}},
	Subscribe: {Object: "kafka", Input: Any, Words: Words{Did: "subscribed to {input}"}},
	Reconnect: {Object: "kafka", Jepsen: "crash", Words: Words{Did: "reconnected"}},
	Describe:  {Object: "kafka", Jepsen: "debug-topic-partitions", Words: Words{Did: "fetched metadata"}},
	Add: {Object: "set", Updates: true, Input: 1, Output: 1,
		Words: Words{Did: "added {input} to {object}", Had: "element {input}", Asked: "add of {input}"}},
	Remove: {Object: "set", Updates: true, Input: 1, Output: 1,
		Words: Words{Did: "removed {input} from {object}", Bare: "removed {object}", Had: "the remove of {input}", Asked: "remove of {input}"}},
	ReadAll: {Object: "set", Reads: true, Output: Any, Jepsen: "read",
		Words: Words{Did: "read {object}", Made: "added"}},
	Increment: {Object: "counter", Updates: true, Input: 1, Output: 1, Jepsen: "add",
		Words: Words{Did: "added {input} to {object}"}},
	Enqueue: {Object: "queue", Updates: true, Input: 1,
		Words: Words{Did: "enqueued {input} to {object}", Had: "the enqueue of {input}", Asked: "enqueue of {input} to {object}"}},
	Dequeue: {Object: "queue", Reads: true, Grants: true, Output: 1,
		Words: Words{Did: "dequeued {output} from {object}", Bare: "found {object} empty", Made: "enqueued"}},
	Acquire: {Object: "lock", Updates: true, Grants: true, Output: 1,
		Words: Words{Did: "acquired {object} with token {output}", Bare: "acquired {object}"}},
	Release: {Object: "lock", Grants: true, Words: Words{Did: "released {object}"}},
	Use: {Object: "lock", Input: Any, Output: 1,
		Words: Words{Did: "used the resource guarded by {object} with token {input}", Bare: "used the resource guarded by {object}"}},
	Transfer: {Object: "bank", Updates: true, Input: 3, Words: Words{Did: "transferred {input} in {object}"}},
	Generate: {Object: "ids", Updates: true, Grants: true, Output: 1, Words: Words{Did: "received id {output}"}},
	Append: {Object: "log", Updates: true, Input: 1, Output: 1,
		Words: Words{Did: "appended {input} to {object} at offset {output}", Bare: "appended {input} to {object}", Had: "{input} at offset {output}", Asked: "append of {input}"}},
	ReadLog: {Object: "log", Reads: true, Input: 2, Output: Any,
		Words: Words{Did: "read {object}", Made: "appended"}},
	Commit:    {Object: "atomic-commit", Updates: true, Input: Any, Words: Words{Did: "committed {input} in {object}"}},
	Transact:  {Object: "transactions", Reads: true, Updates: true, Input: Any, Output: Any, Words: Words{Did: "ran {output}", Bare: "ran {input}"}},
	Decisions: {Object: "atomic-commit", Reads: true, Output: Any, Words: Words{Did: "read the decisions of {object}"}},
}

// Of returns what a kind means. The zero Meaning is that of a kind of which nothing is
// known.
func (k Kinds) Of(kind Kind) Meaning {
	if own, ok := k[kind]; ok {
		return own
	}
	return builtIn[kind]
}

// OfOperation is Of, but that a transaction means no more than its micro-operations: some only
// read, and some only write.
func (k Kinds) OfOperation(o *Operation) Meaning {
	if o.Kind == Remove && (!o.Input.IsInts() || o.Input.Len() != 1) {
		return k[Remove] // a custom kind with the same name
	}
	m := k.Of(o.Kind)
	if o.Kind != Transact {
		return m
	}
	steps := o.Input
	if steps.IsNone() { // as in histories from elsewhere
		steps = o.Output
	}
	text := steps.String() // without white space, and with quotes in strings escaped
	m.Reads = m.Reads && strings.Contains(text, `["r",`)
	m.Updates = m.Updates && (strings.Contains(text, `["append",`) || strings.Contains(text, `["w",`))
	return m
}

// Observes reports whether an acknowledged operation tells what is there, or who has
// it.
func (m Meaning) Observes() bool { return m.Reads || m.Updates && m.Grants }

// Saw reports whether an operation told what it saw, and changed nothing.
func (m Meaning) Saw(o *Operation) bool {
	switch {
	case m.Compares:
		return o.Outcome == Fail && !o.Output.IsNone() || o.Outcome == OK && o.toItself()
	default:
		return m.Reads && !m.Updates && !m.Grants && o.Outcome == OK
	}
}

// Changed reports whether an operation was acknowledged, and so changed something.
func (m Meaning) Changed(o *Operation) bool {
	return m.Updates && !m.Grants && o.Outcome == OK && !(m.Compares && o.toItself())
}

// Granted reports whether an operation gave or took something that nobody else gets.
func (m Meaning) Granted(o *Operation) bool {
	return m.Grants && o.Outcome == OK && !(m.Reads && o.Output.IsNone()) // else it was empty
}

// Answered reports whether the system answered, be it that a precondition did not
// hold.
func (o *Operation) Answered() bool {
	return o.Outcome == OK || o.Outcome == Fail && o.Error == ""
}

// toItself: a compare-and-set of a value for itself changes nothing.
func (o *Operation) toItself() bool { return o.Input.Len() == 2 && o.Input.At(0) == o.Input.At(1) }

// ByInvocation orders operations by Invoke, and those of one process as it called
// them.
func ByInvocation(a, b *Operation) int {
	return cmp.Or(cmp.Compare(a.Invoke, b.Invoke), cmp.Compare(a.Process, b.Process), cmp.Compare(a.Complete, b.Complete))
}
