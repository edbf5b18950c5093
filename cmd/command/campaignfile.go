package command

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
	"github.com/spf13/pflag"
)

// readFlags sets the flags that a YAML file names, unless the command line has.
func readFlags(path string, flags *pflag.FlagSet) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("cannot read the campaign file: %w", err)
	}
	at := func(token *token.Token, format string, values ...any) error {
		return fmt.Errorf("%s:%d:%d: %w", path, token.Position.Line, token.Position.Column, fmt.Errorf(format, values...))
	}
	file, err := parser.ParseBytes(text, 0)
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
	keys := map[string]string{} // by flag, which may have an alias
	for _, entry := range top.Values {
		name := entry.Key.GetToken().Value
		flag := flags.Lookup(name)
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
		if given[flag.Name] {
			continue
		}
		for _, value := range values(entry.Value) {
			if err := flags.Set(name, value.text); err != nil {
				var wrong *pflag.InvalidValueError
				if errors.As(err, &wrong) {
					err = valueError(wrong)
				}
				return at(value.at, "%s: %w", name, err)
			}
		}
	}
	return nil
}

// A value is what a flag is given, and where that was said.
type value struct {
	text string
	at   *token.Token
}

// values are those that a node of the file stands for: itself, its elements, or, of a mapping, as
// in {raft: {reads: [local, any]}}, all combinations of options: raft:reads=local, raft:reads=any.
func values(node ast.Node) (all []value) {
	switch node := node.(type) {
	case *ast.SequenceNode:
		for _, element := range node.Values {
			all = append(all, values(element)...)
		}
	case *ast.MappingNode:
		for _, entry := range node.Values {
			name, between := entry.Key.GetToken(), "="
			chosen := values(entry.Value)
			if options, ok := entry.Value.(*ast.MappingNode); ok {
				chosen, between = combined(options), ":"
			}
			for _, value := range chosen {
				value.text, value.at = name.Value+between+value.text, name
				all = append(all, value)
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
func combined(options *ast.MappingNode) []value {
	all := []value{{at: options.GetToken()}}
	for _, option := range options.Values {
		var longer []value
		for _, before := range all {
			for _, chosen := range values(option.Value) {
				text := strings.TrimPrefix(before.text+","+option.Key.GetToken().Value+"="+chosen.text, ",")
				longer = append(longer, value{text, before.at})
			}
		}
		all = longer[:min(len(longer), maxCells+1)] // which are too many
	}
	return all
}
