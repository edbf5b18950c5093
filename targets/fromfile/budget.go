package fromfile

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"text/template"
	tree "text/template/parse"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// What one execution of a template may use. That of an answer may use more in proportion to its reply.
const (
	maxSteps = 500_000   // actions and arguments that are evaluated
	maxBytes = 128 << 20 // that are printed, or that functions take and return

	stepsPerReplyByte = 8
	bytesPerReplyByte = 64
)

var (
	errTooManySteps = errors.New("the template takes more than 500,000 steps; does it loop?")
	errTooManyBytes = errors.New("the template handles more than 128 MiB of text")
)

// fillAnswer returns what the step's answer template says about a reply. Callers may take an error to mean that the
// template was written for other replies, so one that exceeds its budget is also noted in the reply.
func (s *step) fillAnswer(r *reply) (string, error) {
	said, err := s.Answer.fill(*r)
	if errors.As(err, new(runenv.Runaway)) {
		r.runaway = err
	}
	return said, err
}

// A budget ends a template that loops or grows. It counts work instead of time, so that a simulation repeats. The functions
// of a template cannot see its execution, so they share one budget, and executions take turns.
type budget struct {
	mu           sync.Mutex
	steps, bytes int // that are left
}

// execute is like t.Execute for a template that has been parsed with the budget's functions, and then metered. A nil
// budget has no limits.
func (b *budget) execute(t *template.Template, from any) (string, error) {
	if b == nil {
		var out strings.Builder
		err := t.Execute(&out, from)
		return out.String(), err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	size := 0
	if r, ok := from.(interface{ size() int }); ok {
		size = r.size()
	}
	b.steps = maxSteps + stepsPerReplyByte*size
	b.bytes = maxBytes + bytesPerReplyByte*size
	out := meteredText{budget: b}
	err := t.Execute(&out, from)
	return out.String(), err
}

func (b *budget) spend(bytes int) error {
	if b.bytes -= bytes; b.bytes < 0 {
		return errTooManyBytes
	}
	return nil
}

// size estimates the bytes of a reply.
func (r reply) size() int { return max(len(r.body), sizeOf(r.Reply)) }

// sizeOf estimates the bytes of a value.
func sizeOf(value any) int {
	const header = 16
	switch value := value.(type) {
	case string:
		return len(value)
	case []string:
		return xslices.Sum(value, func(element string) int { return header + len(element) })
	case []any:
		return xslices.Sum(value, func(element any) int { return header + sizeOf(element) })
	}
	return header
}

// stepMark begins a text by which a template reports as many steps as there are further bytes. It is not valid UTF-8.
const stepMark = "\xff\x00steps"

// meter makes the body of each loop and each named template begin with a report of its steps. A text is the only node that
// reaches the execution's writer, and that the code which examines templates ignores.
func meter(t *template.Template) {
	for _, defined := range t.Templates() {
		if defined.Tree != nil {
			meterBody(defined.Root)
		}
	}
}

func meterBody(body *tree.ListNode) {
	report := &tree.TextNode{NodeType: tree.NodeText, Pos: body.Pos, Text: []byte(stepMark + strings.Repeat(".", stepsOf(body)))}
	body.Nodes = slices.Insert(body.Nodes, 0, tree.Node(report))
}

// stepsOf counts the nodes of a tree, apart from those in the bodies of its loops, which it meters.
func stepsOf(node tree.Node) int {
	switch node := node.(type) {
	case *tree.RangeNode:
		meterBody(node.List)
		return 1 + stepsOf(node.Pipe) + stepsOf(node.ElseList)
	case *tree.TemplateNode:
		return 1 + stepsOf(node.Pipe)
	case *tree.ChainNode:
		return 1 + stepsOf(node.Node)
	}
	return 1 + xslices.Sum(childrenOf(node), stepsOf)
}

// A meteredText is the output of a template.
type meteredText struct {
	strings.Builder
	budget *budget
}

func (m *meteredText) Write(text []byte) (int, error) {
	if steps, isReport := bytes.CutPrefix(text, []byte(stepMark)); isReport {
		if m.budget.steps -= len(steps); m.budget.steps < 0 {
			return 0, errTooManySteps
		}
		return len(text), nil
	}
	if err := m.budget.spend(len(text)); err != nil {
		return 0, err
	}
	return m.Builder.Write(text)
}

// printers are the functions of package template that return new text.
var printers = template.FuncMap{
	"print": fmt.Sprint, "printf": fmt.Sprintf, "println": fmt.Sprintln,
	"html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper,
}

// functionNames are those of functions and printers.
var functionNames = slices.Concat(slices.Sorted(maps.Keys(functions)), slices.Sorted(maps.Keys(printers)))

// functionsFor returns the functions that a template's source may call. They spend from the budget.
func (b *budget) functionsFor(source string) template.FuncMap {
	metered := template.FuncMap{}
	for _, name := range functionNames {
		if !strings.Contains(source, name) {
			continue
		}
		function, isOwn := functions[name]
		if !isOwn {
			function = printers[name]
		}
		metered[name] = b.metered(name, reflect.ValueOf(function))
	}
	return metered
}

// metered returns a function that pays for its arguments before it runs, and for its result afterwards. Package template
// turns its panic into an error.
func (b *budget) metered(name string, function reflect.Value) any {
	call := function.Call
	if function.Type().IsVariadic() {
		call = function.CallSlice
	}
	pay := func(bytes int) {
		if err := b.spend(bytes); err != nil {
			panic(err)
		}
	}
	return reflect.MakeFunc(function.Type(), func(in []reflect.Value) []reflect.Value {
		arguments := xslices.Map(in, reflect.Value.Interface)
		pay(sizeOf(arguments) + growth(name, arguments))
		out := call(in)
		pay(sizeOf(out[0].Interface()))
		return out
	}).Interface()
}

// growth returns an upper bound for the result of a function that can return far more than it takes, and otherwise 0.
func growth(name string, arguments []any) int {
	switch name {
	case "replace":
		return strings.Count(asText(arguments[2]), asText(arguments[0])) * len(asText(arguments[1]))
	case "split":
		return strings.Count(asText(arguments[1]), asText(arguments[0])) * sizeOf(nil)
	case "printf":
		return formattedSize(asText(arguments[0]), sizeOf(arguments[1]))
	case "join":
		const longestAddress = 300
		each := len(asText(arguments[0])) + len(asText(arguments[1])) + formattedSize(asText(arguments[1]), longestAddress)
		return reflect.ValueOf(arguments[2]).Len() * each
	}
	return 0
}

// wideVerb matches a verb of package fmt whose width or precision may be large.
var wideVerb = regexp.MustCompile(`%[^a-zA-Z%]*(\*|\d{4})`)

// formattedSize bounds what the verbs of a format print for arguments of the given total size.
func formattedSize(format string, arguments int) int {
	const narrow, widest = 2_000, 2_000_000 // for a width and a precision; package fmt refuses more than a million
	verbs := strings.Count(format, "%")
	if verbs > maxSteps {
		return maxBytes
	}
	size := verbs*narrow + len(wideVerb.FindAllStringIndex(format, -1))*widest
	if strings.Contains(format, "[") { // Each verb may then print the same argument.
		size += verbs * arguments
	}
	return size
}
