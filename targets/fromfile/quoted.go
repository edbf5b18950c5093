package fromfile

import (
	"regexp"
	"slices"
	templateparse "text/template/parse"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// testFunctions are the template functions with which an answer looks for a message or a code.
var testFunctions = []string{"eq", "ne", "contains", "hasPrefix", "hasSuffix", "find"}

// quotedErrors returns a pattern for each message or code that the step's answer looks for.
func (s *step) quotedErrors() (patterns []*regexp.Regexp) {
	if s.Answer.isEmpty() {
		return nil
	}
	for _, t := range s.Answer.template.Templates() {
		if t.Tree != nil {
			patterns = append(patterns, quotedIn(t.Root)...)
		}
	}
	return patterns
}

// quotedIn returns the patterns of the constants that the tests below a node look for.
func quotedIn(node templateparse.Node) (patterns []*regexp.Regexp) {
	if node, ok := node.(*templateparse.CommandNode); ok {
		for _, argument := range node.Args[1:] {
			if pattern := patternOf(node.Args[0].String(), argument); pattern != nil {
				patterns = append(patterns, pattern)
			}
		}
	}
	return append(patterns, xslices.FlatMap(childrenOf(node), quotedIn)...)
}

// patternOf returns a pattern for the argument of a test, or nil if that is no constant that could identify an error.
func patternOf(function string, argument templateparse.Node) *regexp.Regexp {
	var constant string
	switch argument := argument.(type) {
	case *templateparse.StringNode:
		constant = argument.Text
	case *templateparse.NumberNode:
		constant = argument.Text
	}
	if !slices.Contains(testFunctions, function) || constant == "" || constant == "0" {
		return nil
	}
	expression := regexp.QuoteMeta(constant)
	switch function {
	case "find":
		expression = constant
	case "eq", "ne":
		expression = `(^|[:\[\s])` + expression + `($|[\]\s])` // a whole value of a printed reply
	}
	pattern, _ := regexp.Compile("(?i)" + expression) // The answer itself reports an invalid expression.
	return pattern
}

// quotes reports whether the step's answer looks for a message or a code that the reply contains.
func (s *step) quotes(r reply) bool {
	printed := asText(r.Reply)
	return slices.ContainsFunc(s.quoted, func(pattern *regexp.Regexp) bool { return pattern.MatchString(printed) })
}
