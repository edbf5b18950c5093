// Package yamlfile reads YAML files within limits on size, nesting and alias expansion, so that a
// small file cannot make a parser use unbounded time or memory. All YAML from users goes through
// Read. docs/reference/worlds.md#limits lists the limits.
package yamlfile

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

const (
	maxBytes  = 256 << 10
	maxTokens = 20_000
	maxDepth  = 64
	maxPath   = 2 << 10 // The parser stores the keys that lead to each node.

	// The parser takes quadratic time in these.
	maxKeys      = 1000 // of one mapping
	maxDocuments = 100

	maxExpandedNodes = 100_000
	maxExpandedBytes = 4 << 20
)

// HasExtension reports whether path ends in .yaml or .yml, in any case.
func HasExtension(path string) bool {
	extension := strings.ToLower(filepath.Ext(path))
	return extension == ".yaml" || extension == ".yml"
}

// Read returns the content of a YAML file in UTF-8, or an error if it exceeds a limit or has a
// misplaced non-breaking space. It leaves other syntax errors to the caller's parser.
func Read(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(textfile.UTF8(file), maxBytes+1))
	if _, named := err.(*os.PathError); named {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(content) > maxBytes {
		return nil, fmt.Errorf("%s is larger than %d KiB, the limit for a YAML file", path, maxBytes>>10)
	}
	if err := check(content); err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	return content, nil
}

// check returns an error that starts with a line and column if content exceeds a limit.
func check(content []byte) error {
	tokens := lexer.Tokenize(string(content))
	if err := checkTokens(tokens); err != nil {
		return err
	}
	file, err := parser.Parse(tokens, 0, parser.AllowDuplicateMapKey())
	if err := checkSpaces(content, tokens, err == nil); err != nil {
		return err
	}
	if err != nil {
		return nil // The caller's parser reports it.
	}
	e := expansion{anchors: definitions{}, active: map[ast.Node]bool{}}
	for _, document := range file.Docs {
		ast.Walk(e.anchors, document)
	}
	for _, document := range file.Docs {
		ast.Walk(visitor{expansion: &e}, document)
	}
	return e.err
}

func errorAt(at *token.Token, format string, args ...any) error {
	return fmt.Errorf("%d:%d: %s", at.Position.Line, at.Position.Column, fmt.Sprintf(format, args...))
}

func tooDeep(at *token.Token) error {
	return errorAt(at, "lists and mappings are nested more than %d levels deep; flatten the file", maxDepth)
}

// checkTokens applies the limits that must hold before the parser runs.
func checkTokens(tokens token.Tokens) error {
	type level struct {
		column int // of a key or list entry; 0 for a bracket
		path   int // total length of the keys up to here
		keys   int // of the mapping so far
	}
	open := []level{{}}
	closeFrom := func(column int) {
		for open[len(open)-1].column >= max(column, 1) {
			open = open[:len(open)-1]
		}
	}
	var previous, entry *token.Token // entry is the first token of the current key or value
	count, documents := 0, 0
	for _, t := range tokens {
		if t.Type == token.CommentType {
			continue
		}
		count++
		if count > maxTokens {
			return errorAt(t, "the file has more than %d keys, values and punctuation marks; shorten it", maxTokens)
		}
		if entry == nil || t.Position.Line != previous.Position.Line && t.Type != token.MappingValueType {
			entry = t
		}
		switch t.Type {
		case token.SequenceStartType, token.MappingStartType:
			open, entry = append(open, level{path: open[len(open)-1].path}), nil
		case token.SequenceEndType, token.MappingEndType:
			closeFrom(0)
			open = open[:max(len(open)-1, 1)]
		case token.DocumentHeaderType, token.DocumentEndType:
			documents++
			if documents > maxDocuments {
				return errorAt(t, "the file has more than %d document separators; remove some", maxDocuments)
			}
			open, entry = open[:1], nil
		case token.CollectEntryType:
			closeFrom(0)
			entry = nil
		case token.SequenceEntryType, token.MappingKeyType:
			// A list may be in the column of its key, so it counts as one column further in.
			closeFrom(t.Position.Column + 1)
			open, entry = append(open, level{column: t.Position.Column + 1, path: open[len(open)-1].path}), nil
		case token.MappingValueType:
			closeFrom(entry.Position.Column + 1)
			keys := 1
			if sibling := open[len(open)-1]; sibling.column == entry.Position.Column {
				keys += sibling.keys
			}
			if keys > maxKeys {
				return errorAt(entry, "the mapping has more than %d keys; split it", maxKeys)
			}
			closeFrom(entry.Position.Column)
			path := open[len(open)-1].path
			if previous != nil {
				path += len(previous.Value)
			}
			if path > maxPath {
				return errorAt(entry, "this key and those above it are longer than %d bytes together; use shorter keys", maxPath)
			}
			open, entry = append(open, level{max(entry.Position.Column, 1), path, keys}), nil
		}
		// A bracket and a key inside it are two entries for one level. The visitor counts exactly.
		if len(open) > 2*maxDepth+1 {
			return tooDeep(t)
		}
		previous = t
	}
	return nil
}

// definitions collects the values of anchors by name.
type definitions map[string][]ast.Node

func (d definitions) Visit(node ast.Node) ast.Visitor {
	if anchor, ok := node.(*ast.AnchorNode); ok {
		name := anchor.Name.GetToken().Value
		d[name] = append(d[name], anchor.Value)
	}
	return d
}

// An expansion measures a file as if each alias were replaced by its anchor's value.
type expansion struct {
	// anchors has every definition of each name. An alias counts them all, because decoders
	// disagree about which one applies.
	anchors      definitions
	active       map[ast.Node]bool // the anchor values that are being expanded
	nodes, bytes int
	err          error
}

type visitor struct {
	*expansion
	depth int
	alias *token.Token // the outermost alias that is being expanded, or nil
}

func (v visitor) Visit(node ast.Node) ast.Visitor {
	if v.err != nil || node == nil {
		return nil
	}
	if _, ok := node.(*ast.DocumentNode); ok {
		return v
	}
	at := node.GetToken()
	v.nodes++
	v.bytes += len(at.Value)
	if v.alias != nil {
		at = v.alias
	}
	switch node := node.(type) {
	case *ast.MappingNode, *ast.SequenceNode:
		v.depth++
		if v.depth > maxDepth {
			v.err = tooDeep(at)
		}
	case *ast.AliasNode:
		v.alias = at
		v.expand(node.Value.GetToken().Value)
	}
	if v.err == nil && (v.nodes > maxExpandedNodes || v.bytes > maxExpandedBytes) {
		v.err = errorAt(at, "aliases expand the file to more than %d nodes or %d MiB; use fewer aliases", maxExpandedNodes, maxExpandedBytes>>20)
	}
	return v
}

func (v visitor) expand(name string) {
	for _, value := range v.anchors[name] {
		if v.err == nil && v.active[value] {
			v.err = errorAt(v.alias, "the anchor %.40q contains an alias of itself; remove the alias, or give each anchor its own name", name)
		}
		if v.err != nil {
			return
		}
		v.active[value] = true
		ast.Walk(v, value)
		delete(v.active, value)
	}
}
