package jepsen

import (
	"fmt"
	"strconv"
	"strings"
)

// A container is an operation's map, or a collection inside it into which a path of Options.Fields leads.
type container struct {
	path  string // "" for the operation
	depth int
	// quiet means that the members which no path names are ignored. Otherwise they are unknown fields.
	quiet bool
}

// A member is a field of a container.
type member struct {
	name        string // its path, if it is unknown or there is a mapping
	meaning     fieldName
	depth       int
	isContainer bool
}

// addContainers notes the collections through which a path leads.
func (m *fieldMap) addContainers(path string) error {
	if strings.Count(path, ".") >= depthLimit {
		return fmt.Errorf("the path %.40q has more than %d parts", path, depthLimit)
	}
	for i := range len(path) {
		if i > 0 && path[i] == '.' {
			m.containers[path[:i]] = true
		}
	}
	return nil
}

// memberOf returns what a field of a container means.
func (b *batch) memberOf(in container, spelled []byte) member {
	if in.path != "" {
		var room [64]byte
		spelled = append(append(append(room[:0], in.path...), '.'), spelled...)
	}
	f := member{meaning: b.meaningOf(spelled), depth: in.depth + 1}
	if f.meaning == unknownField && in.quiet {
		f.meaning = ignoredField
	}
	if f.meaning == unknownField || b.mapping.meaning != nil {
		f.name = b.intern(spelled)
	}
	f.isContainer = len(b.mapping.containers) > 0 && b.mapping.containers[string(plainWord(spelled))]
	return f
}

// descend reads a field into which a path leads. If the field has a meaning of its own, it is read twice.
func (b *batch) descend(r *reading, f member, c byte) error {
	at, line, elements := b.at, b.line, b.elements
	rewind := func() { b.at, b.line, b.elements = at, line, elements }
	first, err := b.skipTags(c, f.depth)
	if err != nil {
		return err
	}
	if !strings.ContainsRune("{[(", rune(first)) {
		rewind()
		if f.meaning == unknownField && b.isAtNil() {
			f.meaning = ignoredField // like a map without members
		}
		return b.field(r, f, c)
	}
	if f.meaning != unknownField && f.meaning != ignoredField {
		rewind()
		if err := b.field(r, f, c); err != nil {
			return err
		}
		rewind()
		_, _ = b.skipTags(c, f.depth) // as above
	}
	inner := container{path: f.name, depth: f.depth, quiet: f.meaning != unknownField}
	if first == '{' {
		return b.members(r, inner)
	}
	return b.items(r, inner)
}

func (b *batch) isAtNil() bool {
	ahead := b.scanner
	token, _ := ahead.token(1) // If it is cut off, so is the operation.
	return string(token) == "nil" || b.json && string(token) == "null"
}

// items reads the vector or list that begins at the next byte. Its members are named by their positions, from 0.
func (b *batch) items(r *reading, in container) error {
	end := byte(']')
	if b.in[b.at] == '(' {
		end = ')'
	}
	b.at++
	for position := int64(0); ; position++ {
		c, err := b.begin(in.depth)
		if err != nil {
			return err
		}
		if c == end {
			b.at++
			return nil
		}
		if !in.quiet && position > int64(maxExtras+len(b.mapping.meaning)) {
			return fmt.Errorf("%.40s has more than %d items that --field does not name; pass --field ignore=%.40[1]s", in.path, maxExtras)
		}
		var room [20]byte
		if f := b.memberOf(in, strconv.AppendInt(room[:0], position, 10)); f.isContainer {
			err = b.descend(r, f, c)
		} else {
			err = b.field(r, f, c)
		}
		if err != nil {
			return err
		}
	}
}
