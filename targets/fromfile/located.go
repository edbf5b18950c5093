package fromfile

import (
	"errors"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"
)

// An entryError is an error in the entry that the keys lead to.
type entryError struct {
	keys []string
	err  error
}

func (e *entryError) Error() string { return e.err.Error() }

// located has an error that does not know where in the file it is say so. It begins with the keys
// that lead there, as in "client: read: …"; one of what is missing is where the file begins.
func located(content []byte, err error) error {
	if _, known := errors.AsType[yaml.Error](err); known {
		return err
	}
	file, wrong := parser.ParseBytes(content, 0)
	if wrong != nil || len(file.Docs) == 0 {
		return err
	}
	at, ok := file.Docs[0].Body.(*ast.MappingNode)
	if !ok || len(at.Values) == 0 {
		return err
	}
	token := at.Values[0].Key.GetToken()
	keys := strings.Split(err.Error(), ": ")
	if entry, ok := errors.AsType[*entryError](err); ok {
		keys = entry.keys
	}
	for _, word := range keys {
		var next ast.Node
		for _, value := range at.Values {
			if value.Key.GetToken().Value == word {
				token, next = value.Key.GetToken(), value.Value
			}
		}
		if at, ok = next.(*ast.MappingNode); !ok {
			break
		}
	}
	return &yaml.SyntaxError{Message: err.Error(), Token: token}
}
