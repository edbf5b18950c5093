package command

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/campaign/runner"
)

// readFlags sets the flags that a YAML file names, unless the command line has.
func readFlags(path string, flags *pflag.FlagSet) error {
	text, err := yamlfile.Read(path)
	if err != nil {
		return fmt.Errorf("cannot read the campaign file: %w", err)
	}
	at := func(token *token.Token, format string, values ...any) error {
		return fmt.Errorf("%s:%d:%d: %w", path, token.Position.Line, token.Position.Column, fmt.Errorf(format, values...))
	}
	file, err := parser.ParseBytes(text, 0)
	if err == nil && len(file.Docs) > 0 {
		file.Docs[0].Body, err = yamlfile.Resolve(file.Docs[0].Body)
	}
	if wrong, ok := errors.AsType[yaml.Error](err); ok && wrong.GetToken() != nil {
		return at(wrong.GetToken(), "%s", wrong.GetMessage())
	}
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if len(file.Docs) == 0 || file.Docs[0].Body == nil {
		return fmt.Errorf("%s is empty; a campaign file must name at least one target", path)
	}
	top, ok := file.Docs[0].Body.(*ast.MappingNode)
	if !ok {
		return at(file.Docs[0].Body.GetToken(), `expected keys and values, such as "target: raft"`)
	}
	given := map[string]bool{}
	flags.Visit(func(flag *pflag.Flag) { given[flag.Name] = true })
	keys := map[string]string{} // by flag
	var expander expander
	for _, entry := range top.Values {
		name := entry.Key.GetToken().Value
		flag := flags.Lookup(cmp.Or(renamedKeys[name], name))
		if name == "json" {
			return at(entry.Key.GetToken(), "--json can only be given on the command line")
		}
		if flag == nil || name == "help" {
			return at(entry.Key.GetToken(), "unknown key %q; the keys are the flags of the campaign command", name)
		}
		if other, ok := keys[flag.Name]; ok {
			return at(entry.Key.GetToken(), "%q and %q are the same setting; remove one of them", other, name)
		}
		keys[flag.Name] = name
		if given[flag.Name] || entry.Value.Type() == ast.NullType { // An empty value selects the default.
			continue
		}
		if empty := ast.Filter(ast.NullType, entry.Value); len(empty) > 0 {
			return at(entry.Key.GetToken(), "%s: an entry or option is empty; give it a value or remove it", name)
		}
		values := expander.values(entry.Value)
		if expander.exhausted() {
			return at(entry.Key.GetToken(), "%s: too many combinations of options (a campaign may have %d); split the campaign", name, runner.MaxCells)
		}
		for _, value := range values {
			if err := flags.Set(flag.Name, value.text); err != nil {
				if wrong, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
					err = valueError(wrong)
				}
				return at(value.at, "%s: %w", name, err)
			}
		}
	}
	return nil
}

// renamedKeys has the flags for the keys of stored campaign files that no flag is called any more.
var renamedKeys = map[string]string{"quiet": "warmup", "claim": "pvc"}

// A value is what a flag is given, and where that was said.
type value struct {
	text string
	at   *token.Token
}

// An expander lists the values in a campaign file. It stops once they take too much memory, because
// the number of combinations is exponential in the size of the file.
type expander struct{ bytes int }

func (e *expander) exhausted() bool { return e.bytes > 32<<20 }

// add appends a value and counts its memory.
func (e *expander) add(all []value, text string, at *token.Token) []value {
	const overhead = 24 // the size of a value
	e.bytes += overhead + len(text)
	return append(all, value{text, at})
}

// values are those that a node of the file stands for: itself, its elements, or, of a mapping, as
// in {raft: {reads: [local, any]}}, all combinations of options: raft:reads=local, raft:reads=any.
func (e *expander) values(node ast.Node) (all []value) {
	switch node := node.(type) {
	case *ast.SequenceNode:
		all = xslices.FlatMap(node.Values, e.values)
	case *ast.MappingNode:
		for _, entry := range node.Values {
			name, between := entry.Key.GetToken(), "="
			var chosen []value
			if options, ok := entry.Value.(*ast.MappingNode); ok {
				chosen, between = e.combined(options), ":"
			} else {
				chosen = e.values(entry.Value)
			}
			for _, value := range chosen {
				if e.exhausted() {
					return nil
				}
				all = e.add(all, name.Value+between+value.text, name)
			}
		}
	case *ast.LiteralNode:
		all = []value{{strings.TrimSpace(node.Value.Value), node.GetToken()}}
	default:
		all = []value{{node.GetToken().Value, node.GetToken()}}
	}
	return all
}

// combined are all choices of one value for each option.
func (e *expander) combined(options *ast.MappingNode) []value {
	all := []value{{at: options.GetToken()}}
	for _, option := range options.Values {
		var longer []value
		choices := e.values(option.Value)
		for _, before := range all {
			for _, chosen := range choices {
				if e.exhausted() {
					return nil
				}
				text := strings.TrimPrefix(before.text+","+option.Key.GetToken().Value+"="+chosen.text, ",")
				longer = e.add(longer, text, before.at)
			}
		}
		all = longer[:min(len(longer), runner.MaxCells+1)] // which are too many
	}
	return all
}
