package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"

	"golang.org/x/exp/apidiff"
)

// formatVersionChange is the one change that is allowed: the constant grows with each new
// version of the stored formats.
const formatVersionChange = "harness/history.Version: value changed"

// incompatibleChanges compares the module with the declarations of a release.
func incompatibleChanges(m *module, released []byte) ([]string, error) {
	before, err := typeCheck(m, apiFile, released)
	if err != nil {
		return nil, fmt.Errorf("the released API: %w", err)
	}
	after, err := typeCheck(m, "current.txt", declarations(m))
	if err != nil {
		return nil, fmt.Errorf("the current API: %w", err)
	}
	var changes []string
	for _, change := range apidiff.Changes(before, after).Changes {
		if message := readable(change.Message); !change.Compatible && !strings.HasPrefix(message, formatVersionChange) {
			changes = append(changes, message)
		}
	}
	return changes, nil
}

func typeCheck(m *module, name string, source []byte) (*types.Package, error) {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	config := types.Config{Importer: m.importer, IgnoreFuncBodies: true}
	return config.Check("api", fset, []*ast.File{file}, nil)
}
