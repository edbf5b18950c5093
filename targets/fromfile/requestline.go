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
//	separator, class, hexadecimal text, separator
//
// and requestLine.fill escapes the marked parts afterwards.
const separator = "\x00"

// The classes of printed values.
const (
	classData     = "d" // such as a key; it is always escaped
	classOption   = "o" // an option or a setting, which may be a part of a URL
	classFragment = "f" // a part of a URL that the template has put together or escaped itself
)

// A requestLine is the template of an HTTP step's method, path and query.
type requestLine struct{ marked text }

func newRequestLine(from text) (requestLine, error) {
	marked, err := newText(from.source)
	if err != nil {
		return requestLine{}, err
	}
	marked.at = from.at
	marked.template.Funcs(template.FuncMap{"markForURL": func(class string, value any) string {
		return separator + class + hex.EncodeToString([]byte(asText(value))) + separator
	}})
	for _, t := range marked.template.Templates() {
		eachOutput(t.Root, func(action *syntax.ActionNode) {
			class := classOf(action.Pipe)
			appendCommand(action, syntax.NewIdentifier("markForURL").SetPos(action.Pos),
				&syntax.StringNode{NodeType: syntax.NodeString, Pos: action.Pos, Quoted: `"` + class + `"`, Text: class})
		})
	}
	return requestLine{marked}, nil
}

// eachOutput calls visit for each action that prints a value.
func eachOutput(list *syntax.ListNode, visit func(*syntax.ActionNode)) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		var branch syntax.BranchNode
		switch node := node.(type) {
		case *syntax.ActionNode:
			if len(node.Pipe.Decl) == 0 {
				visit(node)
			}
		case *syntax.IfNode:
			branch = node.BranchNode
		case *syntax.RangeNode:
			branch = node.BranchNode
		case *syntax.WithNode:
			branch = node.BranchNode
		}
		eachOutput(branch.List, visit)
		eachOutput(branch.ElseList, visit)
	}
}

// appendCommand pipes the action's value into one more command.
func appendCommand(action *syntax.ActionNode, words ...syntax.Node) {
	action.Pipe.Cmds = append(action.Pipe.Cmds, &syntax.CommandNode{NodeType: syntax.NodeCommand, Pos: action.Pos, Args: words})
}

func classOf(pipe *syntax.PipeNode) string {
	for _, command := range pipe.Cmds {
		function, _ := command.Args[0].(*syntax.IdentifierNode)
		joins := function == nil || slices.Contains([]string{"print", "printf", "join", "replace"}, function.Ident)
		if function != nil && (function.Ident == "urlquery" || function.Ident == "raw") {
			return classFragment
		}
		for _, argument := range command.Args {
			if literal, ok := argument.(*syntax.StringNode); ok && joins && strings.ContainsAny(literal.Text, "/?&") {
				return classFragment
			}
			if nested, ok := argument.(*syntax.PipeNode); ok && joins && classOf(nested) == classFragment {
				return classFragment
			}
		}
	}
	fields := fieldsIn(pipe)
	if len(fields) > 0 && !slices.ContainsFunc(fields, func(name string) bool { return name != "Options" && name != "Settings" }) {
		return classOption
	}
	return classData
}

// fill returns the method, and the escaped path and query.
func (l requestLine) fill(q question) (method, target string, err error) {
	filled, err := l.marked.fill(q)
	if err != nil {
		return "", "", err
	}
	inMethod := true
	for i, part := range strings.Split(strings.TrimSpace(filled), separator) {
		class := classFragment
		if i%2 == 1 {
			plain, err := hex.DecodeString(part[min(1, len(part)):])
			if err != nil || part == "" {
				return "", "", l.marked.wrong(fmt.Errorf("the request %q contains a NUL character", l.marked.source))
			}
			class, part = part[:1], string(plain)
		}
		if inMethod {
			word, rest, found := strings.Cut(part, " ")
			method, part, inMethod = method+word, rest, !found
		}
		if target == "" {
			part = strings.TrimLeft(part, " ")
		}
		target += escapeAfter(target, part, class)
	}
	return method, target, nil
}

// escapeAfter escapes a part of a URL that follows the text before.
func escapeAfter(before, part, class string) string {
	const (
		inFragment   = "!$&'()*+,/:;=?@[]\"<>\\^`{|}"
		inSegment    = "$&+,:=@"
		inQueryValue = ",/:@"
	)
	_, query, inQuery := strings.Cut(before, "?")
	inValue := strings.Contains(query[strings.LastIndexByte(query, '&')+1:], "=")
	startsFragment := class == classOption && (!inQuery && strings.IndexAny(part, "/?") == 0 || inQuery && !strings.HasSuffix(query, "=") && strings.HasPrefix(part, "&"))
	switch {
	case class == classFragment || startsFragment || before == "" || inQuery && !inValue:
		return percentEncode(part, inFragment, true)
	case inQuery:
		return percentEncode(part, inQueryValue, false)
	case class == classOption:
		return percentEncode(part, inSegment+"/", false)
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
