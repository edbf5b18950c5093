package checker

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/logs"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

const (
	// drawingTime bounds how long Porcupine may look for the orders that it shows.
	drawingTime = 2 * time.Second
	// drawingMost bounds the operations: the page grows with their square.
	drawingMost = 300
)

// draw writes the page of Options.Drawing.
func (m Model) draw(run *history.Run, violations []anomaly.Violation, path string) (err error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) { // that of an older check
		return err
	}
	defer func() {
		if problem := recover(); problem != nil { // a user's DescribeOperation or DescribeState
			err = fmt.Errorf("the model panicked: %v", problem)
		}
	}()
	began := time.Now()
	for _, v := range violations {
		if len(v.Witness) == 0 || len(v.Witness) > drawingMost {
			continue
		}
		for _, form := range m.forms(v) {
			left := drawingTime - time.Since(began)
			if left <= 0 {
				return nil
			}
			drawn := harmless(markAbridged(form, v))
			verdict, info := porcupine.CheckOperationsVerbose(drawn, seated(form.Operations), left)
			// If time runs out, the page has the longest orders so far.
			if verdict != porcupine.Illegal && (verdict != porcupine.Unknown || v.Anomaly != anomaly.Disorder) { // the violation is of something else, such as a guarantee
				continue
			}
			info.AddAnnotations(meanwhile(run, v))
			var page bytes.Buffer
			if err := porcupine.Visualize(drawn, info, &page); err != nil {
				return err
			}
			return os.WriteFile(path, locked(page.Bytes()), 0o644)
		}
	}
	return nil
}

// markAbridged returns the form's model, which labels the operations that the witness abridges.
func markAbridged(form model.Form, v anomaly.Violation) porcupine.Model {
	describe := form.Model.DescribeOperation
	if len(v.Omissions) == 0 || describe == nil {
		return form.Model
	}
	abridged := map[string]bool{} // by description, since Porcupine passes only input and output
	for _, drawn := range form.Operations {
		o, ok := drawn.Metadata.(*history.Operation)
		if ok && slices.ContainsFunc(v.Omissions, func(gap anomaly.Omission) bool {
			return v.Witness[gap.Operation].Process == o.Process && v.Witness[gap.Operation].Invoke == o.Invoke
		}) {
			abridged[describe(drawn.Input, drawn.Output)] = true
		}
	}
	form.Model.DescribeOperation = func(input, output any) string {
		text := describe(input, output)
		if abridged[text] {
			text += " (abridged)"
		}
		return text
	}
	return form.Model
}

// forms are what Porcupine may be asked about a violation's witness. The first that it refuses
// is drawn.
func (m Model) forms(v anomaly.Violation) []model.Form {
	for _, part := range m.parts {
		if part.name == v.Part {
			m = part
		}
	}
	if m.ask != nil {
		return m.ask(v.Witness)
	}
	if slices.Contains(m.kinds, history.ReadLog) {
		return logs.Forms(v.Witness, v.Omissions)
	}
	asked := m.users
	if asked.Init == nil {
		if m.step == nil {
			return nil
		}
		asked = porcupine.Model{
			Init: func() any { return []int64(nil) },
			Step: func(state, input, output any) (bool, any) {
				call, answer := input.(Call), output.(Answer)
				if answer.Outcome == history.Fail && !history.Kinds(nil).Of(call.Kind).Compares {
					return true, state // it took no effect, and says nothing
				}
				return m.step(state.([]int64), call, answer, v.Elements)
			},
			Equal: func(a, b any) bool { return slices.Equal(a.([]int64), b.([]int64)) },
		}
	}
	whole, operations := ForPorcupine(asked, v.Witness)
	return []model.Form{{Model: whole, Operations: operations}}
}

// A stepFunc is what a model says of few operations that have no steps of their own. Of one whose
// outcome is unknown, it tells what it does if it takes effect.
type stepFunc func(held []int64, call Call, answer Answer, elements []int64) (bool, []int64)

func stepRegister(held []int64, call Call, answer Answer, _ []int64) (bool, []int64) {
	given := call.Input.Ints()
	last := max(len(given)-1, 0) // what precedes the new value is expected
	switch {
	case call.Kind == history.Write, call.Kind == history.Delete:
		return true, given
	case call.Kind == history.Read:
		return answer.Outcome == history.Info || slices.Equal(held, answer.Output.Ints()), held
	case answer.Outcome == history.Fail && !answer.Output.IsNone():
		return slices.Equal(held, answer.Output.Ints()), held
	case answer.Outcome == history.Fail:
		return !slices.Equal(held, given[:last]), held
	}
	return slices.Equal(held, given[:last]), given[last:]
}

func stepCounter(held []int64, call Call, answer Answer, _ []int64) (bool, []int64) {
	sum := slices.Concat(held, []int64{0})[:1]
	if call.Kind == history.Read {
		seen := slices.Concat(answer.Output.Ints(), []int64{0})[:1]
		return answer.Outcome == history.Info || slices.Equal(sum, seen), sum
	}
	return true, []int64{sum[0] + call.Input.At(0)}
}

func stepQueue(held []int64, call Call, answer Answer, _ []int64) (bool, []int64) {
	switch {
	case call.Kind == history.Enqueue:
		return true, slices.Concat(held, call.Input.Ints())
	case answer.Output.IsNone() && answer.Outcome != history.Info:
		return len(held) == 0, held
	case len(held) == 0:
		return false, held
	}
	return answer.Outcome == history.Info || held[0] == answer.Output.At(0), held[1:]
}

func stepIDs(held []int64, _ Call, answer Answer, _ []int64) (bool, []int64) {
	given := answer.Output.Ints()
	return !slices.ContainsFunc(given, func(id int64) bool { return slices.Contains(held, id) }), slices.Concat(held, given)
}

// stepSet minds only the elements that matter.
func stepSet(held []int64, call Call, answer Answer, elements []int64) (bool, []int64) {
	if call.Kind == history.Add {
		return true, slices.Concat(held, call.Input.Ints())
	}
	if call.Kind == history.Remove {
		return true, slices.DeleteFunc(slices.Clone(held), func(element int64) bool { return element == call.Input.At(0) })
	}
	odd := func(element int64) bool {
		return slices.Contains(held, element) != slices.Contains(answer.Output.Ints(), element)
	}
	return answer.Outcome == history.Info || !slices.ContainsFunc(elements, odd), held
}

// seated numbers the clients from 0, as Porcupine draws a lane for each number. What never
// returned does so after all others.
func seated(operations []porcupine.Operation) []porcupine.Operation {
	var clients []int
	var last int64
	for _, o := range operations {
		if !slices.Contains(clients, o.ClientId) {
			clients = append(clients, o.ClientId)
		}
		last = max(last, o.Call)
		if o.Return != math.MaxInt64 {
			last = max(last, o.Return)
		}
	}
	for i := range operations {
		o := &operations[i]
		o.ClientId, o.Return = slices.Index(clients, o.ClientId), min(o.Return, last+1)
	}
	return operations
}

// meanwhile are the faults that were in force during a violation.
func meanwhile(run *history.Run, v anomaly.Violation) (all []porcupine.Annotation) {
	began := v.Witness[0].Invoke
	for _, f := range sentence.FaultsUntil(run.Events, v.At()) {
		if f.Before(began) {
			continue
		}
		all = append(all, porcupine.Annotation{
			Tag: inert(cmp.Or(f.Family, string(f.Type))), Start: int64(max(f.Begin, began)), End: int64(v.At()),
			Description: inert(strings.Join(f.Nodes, " ")), Details: inert(fmt.Sprintf("%s %s since %s", f.Shape, f.Detail, timespan.InSeconds(f.Begin))),
		})
	}
	return all
}

// harmless is a model whose words are inert.
func harmless(model porcupine.Model) porcupine.Model {
	operation, state := model.DescribeOperation, model.DescribeState
	model.DescribeOperation = func(input, output any) string {
		if operation != nil {
			return inert(operation(input, output))
		}
		return inert(fmt.Sprintf("%v → %v", input, output))
	}
	model.DescribeState = func(held any) string {
		if state != nil {
			return inert(state(held))
		}
		return inert(fmt.Sprint(held))
	}
	model.DescribeOperationMetadata = func(of any) string {
		o := of.(*history.Operation)
		return inert(fmt.Sprintf("p%d%s", o.Process, sentence.Through(o)))
	}
	return model
}

// inert is a text without markup: Porcupine's page takes some for HTML.
func inert(text string) string {
	return strings.NewReplacer("<", "‹", ">", "›", "&", "+").Replace(oneline.Clip(sentence.OneLine(text), 200))
}

// locked lets Porcupine's page run its own script, and ask for nothing.
func locked(page []byte) []byte {
	_, script, _ := bytes.Cut(page, []byte("<script>"))
	script = script[:bytes.LastIndex(script, []byte("</script>"))]
	sum := sha256.Sum256(script)
	policy := `<head><meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-` + base64.StdEncoding.EncodeToString(sum[:]) + `'">`
	return bytes.Replace(page, []byte("<head>"), []byte(policy), 1)
}
