package yamlfile

import (
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// RefuseEmptyEntries returns a yaml.Error if a list in the file has an empty or null entry, which
// a decoder would turn into a zero value. It leaves syntax errors to the caller's parser.
func RefuseEmptyEntries(content []byte) error {
	file, err := parser.ParseBytes(content, 0)
	if err != nil {
		return nil // the caller's parser reports it
	}
	for _, document := range file.Docs {
		for _, node := range ast.Filter(ast.SequenceType, document) {
			for _, entry := range node.(*ast.SequenceNode).Values {
				if entry.Type() == ast.NullType {
					return &yaml.SyntaxError{Message: `this list entry is empty; remove it, or put quotes around it, as in "" or "null"`, Token: entry.GetToken()}
				}
			}
		}
	}
	return nil
}
