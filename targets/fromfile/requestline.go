package fromfile

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"text/template"
	syntax "text/template/parse"
)

// How a printed value is escaped depends on whether it lands in the method, the path or the query.
// The template of an HTTP step therefore only marks what it prints, as
//
//	separator, class and text in hexadecimal, separator
//
// and requestLine.fill escapes the marked parts afterwards.
const separator = "\x00"

// A class says how a printed value is escaped. A value that is computed from several others has the
// greatest of their classes.
type class byte

const (
	classData     class = iota // such as a key; it is fully escaped
	classFragment              // a part of a URL, such as an option; a key or value within it is still data
	classVerbatim              // a part of a URL that the template has written out or escaped itself
)

// A requestLine is the template of an HTTP step's method, path and query.
type requestLine struct{ marked text }

func newRequestLine(from text) (requestLine, error) {
	marked, err := newText(from.source)
	if err != nil {
		return requestLine{}, err
	}
	marked.at = from.at
	marked.template.Funcs(template.FuncMap{"markForURL": func(of int, value any) string {
		return separator + hex.EncodeToString(append([]byte{byte(of)}, asText(value)...)) + separator
	}})
	c := classifier{marked.template, map[*syntax.ActionNode]class{}, map[string]class{}}
	c.call(marked.template.Name(), classData)
	for action, of := range c.outputs {
		appendCommand(action, syntax.NewIdentifier("markForURL").SetPos(action.Pos),
			&syntax.NumberNode{NodeType: syntax.NodeNumber, Pos: action.Pos, IsInt: true, Int64: int64(of), Text: fmt.Sprint(of)})
	}
	return requestLine{marked}, nil
}

// eachOutput calls visit for each action that prints a value.
func eachOutput(node syntax.Node, visit func(*syntax.ActionNode)) {
	if action, ok := node.(*syntax.ActionNode); ok && len(action.Pipe.Decl) == 0 {
		visit(action)
		return
	}
	for _, child := range childrenOf(node) {
		eachOutput(child, visit)
	}
}

// appendCommand pipes the action's value into one more command.
func appendCommand(action *syntax.ActionNode, words ...syntax.Node) {
	action.Pipe.Cmds = append(action.Pipe.Cmds, &syntax.CommandNode{NodeType: syntax.NodeCommand, Pos: action.Pos, Args: words})
}

// A classifier follows options and settings through a template, to the actions that print them.
type classifier struct {
	template *template.Template
	outputs  map[*syntax.ActionNode]class
	called   map[string]class // the argument of each named template
}

// call visits a named template, unless it has been visited with such an argument.
func (c classifier) call(name string, dot class) {
	called := c.template.Lookup(name)
	if before, seen := c.called[name]; called != nil && called.Tree != nil && (!seen || dot > before) {
		c.called[name] = dot
		c.visit(called.Root, dot, map[string]class{"$": dot})
	}
}

// visit records the class of each output below the node, and returns that of the node's own value.
func (c classifier) visit(node syntax.Node, dot class, variables map[string]class) (of class) {
	field := func(base class, names []string) class {
		if slices.Contains(names, "Options") || slices.Contains(names, "Settings") {
			return classFragment
		}
		return base
	}
	branch := func(b syntax.BranchNode, setsDot bool) {
		inner := c.visit(b.Pipe, dot, variables)
		if !setsDot {
			inner = dot
		}
		c.visit(b.List, inner, variables)
		if b.ElseList != nil {
			c.visit(b.ElseList, dot, variables)
		}
	}
	switch node := node.(type) {
	case *syntax.DotNode:
		return dot
	case *syntax.FieldNode:
		return field(dot, node.Ident)
	case *syntax.VariableNode:
		return field(variables[node.Ident[0]], node.Ident)
	case *syntax.ChainNode:
		return field(c.visit(node.Node, dot, variables), node.Field)
	case *syntax.PipeNode:
		for _, command := range node.Cmds {
			for _, argument := range command.Args {
				of = max(of, c.visit(argument, dot, variables))
			}
			of = resultOf(command, of)
		}
		for _, variable := range node.Decl {
			variables[variable.Ident[0]] = max(of, variables[variable.Ident[0]])
		}
	case *syntax.ActionNode:
		if value := c.visit(node.Pipe, dot, variables); len(node.Pipe.Decl) == 0 {
			c.outputs[node] = value
		}
	case *syntax.ListNode:
		for _, child := range node.Nodes {
			c.visit(child, dot, variables)
		}
	case *syntax.IfNode:
		branch(node.BranchNode, false)
	case *syntax.RangeNode:
		branch(node.BranchNode, true)
	case *syntax.WithNode:
		branch(node.BranchNode, true)
	case *syntax.TemplateNode:
		argument := classData
		if node.Pipe != nil {
			argument = c.visit(node.Pipe, dot, variables)
		}
		c.call(node.Name, argument)
	}
	return of
}

// resultOf returns the class of a command's result, given that of its arguments.
func resultOf(command *syntax.CommandNode, arguments class) class {
	if function, ok := command.Args[0].(*syntax.IdentifierNode); ok {
		switch function.Ident {
		case "raw", "urlquery":
			return classVerbatim
		case "base64":
			return classData
		case "print", "printf", "join", "replace", "or", "and", "default": // These may print a literal argument.
		default:
			return arguments
		}
	}
	for _, argument := range command.Args {
		if literal, ok := argument.(*syntax.StringNode); ok && strings.ContainsAny(literal.Text, "/?&") {
			return max(arguments, classFragment)
		}
	}
	return arguments
}

// fill returns the method, and the escaped path and query.
func (l requestLine) fill(q question) (method, target string, err error) {
	filled, err := l.marked.fill(q)
	if err != nil {
		return "", "", err
	}
	inMethod := true
	for i, part := range strings.Split(strings.TrimSpace(filled), separator) {
		of := classVerbatim
		if i%2 == 1 {
			plain, err := hex.DecodeString(part)
			if err != nil || part == "" {
				return "", "", l.marked.wrong(fmt.Errorf("the request %q contains a NUL character", l.marked.source))
			}
			of, part = class(plain[0]), string(plain[1:])
		}
		if inMethod {
			word, rest, found := strings.Cut(part, " ")
			method, part, inMethod = method+word, rest, !found
		}
		if target == "" {
			part = strings.TrimLeft(part, " ")
		}
		if of == classFragment {
			target = appendFragment(target, part, q.data())
		} else {
			target += escapeAfter(target, part, of)
		}
	}
	return method, target, nil
}

// data returns the key and those values that are text.
func (q question) data() []string {
	payloads, _ := q.Values.([]string)
	return append([]string{q.Key}, payloads...)
}

// appendFragment appends a part of a URL to the target, and fully escapes the data that it contains.
func appendFragment(target, part string, data []string) string {
	if len(data) == 0 {
		return target + escapeAfter(target, part, classFragment)
	}
	if percentEncode(data[0], "", false) == data[0] { // It is empty, or needs no escaping.
		return appendFragment(target, part, data[1:])
	}
	for i, between := range strings.Split(part, data[0]) {
		if i > 0 {
			target += escapeAfter(target, data[0], classData)
		}
		target = appendFragment(target, between, data[1:])
	}
	return target
}

// escapeAfter escapes a part of a URL that follows the text before.
func escapeAfter(before, part string, of class) string {
	const (
		inFragment   = "!$&'()*+,/:;=?@[]\"<>\\^`{|}"
		inSegment    = "$&+,:=@"
		inQueryValue = ",/:@"
	)
	_, query, inQuery := strings.Cut(before, "?")
	inValue := strings.Contains(query[strings.LastIndexByte(query, '&')+1:], "=")
	switch {
	case of != classData || before == "" || inQuery && !inValue: // Data may stand for a whole path or whole parameters.
		return percentEncode(part, inFragment, true)
	case inQuery:
		return percentEncode(part, inQueryValue, false)
	}
	return percentEncode(part, inSegment, false)
}

// percentEncode escapes all bytes except letters, digits, "-._~" and those in keep. If keepEscapes is
// set, it leaves valid escapes as they are.
func percentEncode(part, keep string, keepEscapes bool) string {
	var escaped strings.Builder
	for i := range len(part) {
		c := part[i]
		plain := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("-._~", c) >= 0 || strings.IndexByte(keep, c) >= 0
		if c == '%' && keepEscapes && i+2 < len(part) {
			_, err := hex.DecodeString(part[i+1 : i+3])
			plain = err == nil
		}
		if plain {
			escaped.WriteByte(c)
		} else {
			fmt.Fprintf(&escaped, "%%%02X", c)
		}
	}
	return escaped.String()
}
