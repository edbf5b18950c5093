package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// Resolve returns node without anchors, aliases, tags and merge keys, for callers that read the
// syntax tree instead of decoding it. It modifies the tree, which must come from a file that Read
// accepted. Its errors are yaml.Errors.
func Resolve(node ast.Node) (ast.Node, error) { return anchors{}.resolve(node) }

// anchors holds the latest resolved value of each anchor.
type anchors map[string]ast.Node

func (a anchors) resolve(node ast.Node) (_ ast.Node, err error) {
	switch node := node.(type) {
	case *ast.TagNode:
		return a.resolve(node.Value)
	case *ast.MappingKeyNode:
		return a.resolve(node.Value)
	case *ast.AnchorNode:
		value, err := a.resolve(node.Value)
		a[node.Name.GetToken().Value] = value
		return value, err
	case *ast.AliasNode:
		name := node.Value.GetToken().Value
		if a[name] == nil {
			return nil, syntaxError(node, fmt.Sprintf("unknown alias *%s; define &%[1]s earlier in the file", name))
		}
		return a[name], nil
	case *ast.SequenceNode:
		for i, element := range node.Values {
			if node.Values[i], err = a.resolve(element); err != nil {
				return nil, err
			}
		}
	case *ast.MappingNode:
		return node, a.resolveMapping(node)
	}
	return node, nil
}

// resolveMapping gives a mapping's own keys precedence over merged ones, and earlier merged
// mappings precedence over later ones.
func (a anchors) resolveMapping(mapping *ast.MappingNode) error {
	var entries []*ast.MappingValueNode
	var merged []ast.Node
	seen := map[string]bool{}
	for _, entry := range mapping.Values {
		key, err := a.resolve(entry.Key)
		if err != nil {
			return err
		}
		if entry.Value, err = a.resolve(entry.Value); err != nil {
			return err
		}
		scalar, ok := key.(ast.ScalarNode)
		list, isList := entry.Value.(*ast.SequenceNode)
		switch {
		case !ok:
			return syntaxError(entry.Key, "a key must be a single value, not a list or mapping")
		case !scalar.IsMergeKey():
			entry.Key, seen[key.GetToken().Value] = scalar, true
			entries = append(entries, entry)
		case isList:
			merged = append(merged, list.Values...)
		default:
			merged = append(merged, entry.Value)
		}
	}
	for _, node := range merged {
		source, ok := node.(*ast.MappingNode)
		if !ok {
			return syntaxError(mapping, "<< needs a mapping or a list of mappings")
		}
		for _, entry := range source.Values {
			if key := entry.Key.GetToken().Value; !seen[key] {
				entries, seen[key] = append(entries, entry), true
			}
		}
	}
	mapping.Values = entries
	return nil
}

func syntaxError(node ast.Node, message string) error {
	return &yaml.SyntaxError{Message: message, Token: node.GetToken()}
}
