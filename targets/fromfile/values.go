package fromfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// payloadWorkloads are the workloads whose values a system only stores and returns.
var payloadWorkloads = workloadtable.Names(func(w *workloadtable.Workload) bool { return w.Payloads })

// maxRunPayload is the largest payload that a run step can write. Linux limits one argument to
// 128 KiB, and an argument may hold several payloads, in base64.
const maxRunPayload = 32 << 10

// UsePayloads implements harness.PayloadClient.
func (c *client) UsePayloads(workload string, codec harness.ValueCodec) error {
	c.codec = codec
	return capability.CheckPayloads(workload, codec, harness.MaxValueSize, payloadWorkloads...)
}

// UsePayloads implements harness.PayloadClient.
func (d *direct) UsePayloads(workload string, codec harness.ValueCodec) error {
	d.codec = codec
	for kind, s := range d.steps {
		if storesInput(kind) && s.isCommand() && codec.Size() > maxRunPayload {
			return fmt.Errorf("a go or run step passes values as arguments, which limits them to %d bytes", maxRunPayload)
		}
	}
	return capability.CheckPayloads(workload, codec, harness.MaxValueSize, payloadWorkloads...)
}

// UsePayloads implements harness.PayloadClient.
func (r registerClient) UsePayloads(workload string, codec harness.ValueCodec) error {
	if workloadtable.Of(workload).HasRegisters() {
		return errors.New("the built-in table has an integer column; add read and write steps on a table with a text column")
	}
	return r.tableClient.UsePayloads(workload, codec)
}

// storesInput reports whether an operation's input consists of stored values.
func storesInput(kind history.Kind) bool {
	return slices.Contains([]history.Kind{
		history.Write, history.CompareAndSet, history.CreateIfAbsent, history.Add, history.Remove, history.Enqueue, history.Append,
	}, kind)
}

// encodeInput returns an operation's input as a []int64, or as a []string of payloads.
func encodeInput(codec harness.ValueCodec, o history.Operation) any {
	if codec.Size() == 0 || !storesInput(o.Kind) {
		return o.Input.Ints()
	}
	return xslices.Map(o.Input.Ints(), codec.Encode)
}

// decodeOutput converts the words of an answer to an operation's output.
func decodeOutput(codec harness.ValueCodec, kind history.Kind, words []string) (history.Value, error) {
	values := make([]int64, len(words))
	for i, word := range words {
		decode := codec.Decode
		if kind == history.Append || kind == history.ReadLog && i%2 == 0 { // an offset
			decode = harness.ValueCodec{}.Decode
		}
		var err error
		if values[i], err = decode(strings.Trim(word, `"`)); err != nil {
			return history.Value{}, err
		}
	}
	return history.Ints(values...), nil
}

// output returns the output of an operation whose step gave the reply r and the answer words.
// An error is a *corrupt.Error only if the reply is successful and complete.
func (r *reply) output(codec harness.ValueCodec, words []string, refused bool) (history.Value, error) {
	value, err := decodeOutput(codec, r.Op, words)
	wrong, ok := errors.AsType[*corrupt.Error](err)
	if !ok {
		return value, err
	}
	if raw := r.text(); !wrong.Damaged && (len(words) > 1 || strings.TrimSpace(raw) != words[0]) {
		wrong.Detail += " in the reply " + corrupt.Quote(raw)
	}
	conflict := refused && (r.Status == http.StatusConflict || r.Status == http.StatusPreconditionFailed)
	switch {
	case r.Error != "":
		return history.Value{}, fmt.Errorf("%s: %s", r.Error, wrong.Detail)
	case !r.succeeded() && !conflict:
		return history.Value{}, fmt.Errorf("HTTP status %d: %s", r.Status, wrong.Detail)
	case r.unframed && (wrong.Truncated || r.incompleteJSON()):
		return history.Value{}, fmt.Errorf("the reply has no Content-Length and may have been cut off: %s", wrong.Detail)
	}
	return history.Value{}, wrong
}

// templateError returns the error for a reply on which the answer template failed. The reply is
// unparsable if its encoding is broken. A well-formed reply of another shape may be an error
// reply or a missing key that the template does not expect, so its outcome is unknown.
func (r *reply) templateError(err error) error {
	reason, _, _ := strings.Cut(err.Error(), "\n") // an excerpt of the file follows
	detail := fmt.Sprintf("the answer template failed on the reply %s: %s", corrupt.Quote(r.text()), reason)
	badBase64 := strings.Contains(reason, "illegal base64 data") // the YAML error does not wrap its cause
	_, isText := r.Reply.(string)
	notJSON := r.Status != 0 && isText && r.body != ""
	cutOff := r.unframed && r.incompleteJSON()
	if (badBase64 || notJSON) && !cutOff && r.succeeded() && corrupt.HasValues(r.Op, false) {
		return &corrupt.Error{Detail: detail}
	}
	return errors.New(detail)
}

// succeeded reports whether the reply is a success. It does not consider r.Error.
func (r *reply) succeeded() bool {
	return r.Status == 0 || r.Status >= http.StatusOK && r.Status < http.StatusMultipleChoices && r.Status != http.StatusAccepted
}

// text returns the reply as the system sent it.
func (r *reply) text() string {
	if r.Status != 0 {
		return r.body
	}
	return fmt.Sprint(r.Reply)
}

// incompleteJSON reports whether the HTTP body is the start of a JSON value.
func (r *reply) incompleteJSON() bool {
	return errors.Is(json.NewDecoder(strings.NewReader(r.body)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF)
}

// output returns the value of a program's ok or no to an operation of the given kind.
func (a answer) output(codec harness.ValueCodec, kind history.Kind) (value history.Value, err error) {
	if len(a.Value) == 0 {
		return value, nil
	}
	if codec.Size() > 0 && corrupt.HasValues(kind, a.Outcome == "no") {
		words, ok := wordsOf(a.Value)
		if !ok {
			return value, harness.Corrupt(string(a.Value))
		}
		return decodeOutput(codec, kind, words)
	}
	err = value.UnmarshalJSON(a.Value)
	if err != nil && corrupt.HasValues(kind, a.Outcome == "no") {
		err = harness.Corrupt(string(a.Value))
	}
	return value, err
}

// wordsOf returns the elements of a JSON array, or a single other value, as text.
func wordsOf(value json.RawMessage) (words []string, ok bool) {
	var elements []json.RawMessage
	if value[0] != '[' && string(value) != "null" {
		elements = append(elements, value)
	} else if json.Unmarshal(value, &elements) != nil {
		return nil, false
	}
	for _, element := range elements {
		word := string(element)
		if element[0] == '"' && json.Unmarshal(element, &word) != nil {
			return nil, false
		}
		words = append(words, word)
	}
	return words, true
}

// pastedAnswer matches an answer whose value need not be JSON. Shell scripts produce such a line
// when they paste corrupt data where they expect a number.
var pastedAnswer = regexp.MustCompile(`^\{\s*"id":\s*(\d+),\s*"outcome":\s*"(ok|no)",\s*"value":\s*(\S.*)\}\s*$`)

// parseAnswer parses a line that a client program wrote.
func parseAnswer(line []byte) (a answer, err error) {
	if err = json.Unmarshal(line, &a); err == nil {
		return a, nil
	}
	parts := pastedAnswer.FindSubmatch(line)
	if parts == nil {
		return answer{}, err
	}
	a = answer{Outcome: string(parts[2]), Value: parts[3]}
	a.ID, err = strconv.Atoi(string(parts[1]))
	return a, err
}
