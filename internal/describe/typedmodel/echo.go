package typedmodel

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// A dequeue whose reply is lost has removed an element that no recorded output shows. But some input has that element,
// and the acknowledged dequeues show how an output is made from such an input.

// maxEchoes limits the echoes of a history.
const maxEchoes = 8

// An echo makes an output from the input of another operation. It works on their JSON.
type echo struct {
	example any               // the tree of an acknowledged output
	sources map[string]string // for the paths of some of its leaves, a path in the input
}

// mapLeaves returns a copy of the tree with each number and string replaced.
func mapLeaves(tree any, path string, replace func(path string, leaf any) any) any {
	switch tree := tree.(type) {
	case map[string]any:
		fields := map[string]any{}
		for name, field := range tree {
			fields[name] = mapLeaves(field, path+"/"+name, replace)
		}
		return fields
	case []any:
		list := make([]any, len(tree))
		for i, element := range tree {
			list[i] = mapLeaves(element, path+"/"+strconv.Itoa(i), replace)
		}
		return list
	case string, json.Number:
		return replace(path, tree)
	}
	return tree
}

// leaves returns the text of the value's numbers and strings, by path.
func (v value) leaves() map[string]string {
	leaves := map[string]string{}
	mapLeaves(must(treeOf(v.content)), "", func(path string, leaf any) any {
		leaves[path] = fmt.Sprint(leaf)
		return leaf
	})
	return leaves
}

// echoOf relates an update's output to the input in its partition that has the most text in common with it.
func (r *recorded) echoOf(u update) (best echo, found bool) {
	output := r.valueAt(u.Input, outputIndex)
	best.example = must(treeOf(output.content))
	wanted := output.leaves()
	longest := 0
	for _, o := range r.parts[partOf(u.Input)] {
		leaves := r.valueAt(o.Input, inputIndex).leaves()
		paths := slices.Sorted(maps.Keys(leaves))
		sources, length := map[string]string{}, 0
		for path, text := range wanted {
			if i := slices.IndexFunc(paths, func(from string) bool { return leaves[from] == text }); i >= 0 {
				sources[path] = paths[i]
				length += len(text)
			}
		}
		if length > longest {
			best.sources, longest = sources, length
		}
	}
	return best, longest > 0
}

// apply returns the tree of the output for an input. A leaf that the input lacks has the zero value.
func (e echo) apply(input value) any {
	leaves := input.leaves()
	return mapLeaves(e.example, "", func(path string, leaf any) any {
		from, echoed := e.sources[path]
		text, present := leaves[from]
		_, isNumber := leaf.(json.Number)
		switch {
		case !echoed:
			return leaf
		case !present:
			return nil
		case isNumber:
			return json.Number(text)
		}
		return text
	})
}

// addEchoes adds the outputs that the echo makes from the inputs of each partition.
func (r *recorded) addEchoes(e echo) {
	for i, part := range r.parts {
		seen := map[string]bool{}
		for _, o := range part {
			tree := e.apply(r.valueAt(o.Input, inputIndex))
			text := fmt.Sprintf("%#v", tree)
			if seen[text] {
				continue
			}
			seen[text] = true
			_ = try(func() { // Not every input fits the output's type.
				r.echoes[i] = append(r.echoes[i], r.untyped.value(r.untyped.typ, tree).Interface())
			})
		}
	}
}

// learnEchoes adds echoes until the effects of the updates are predicted. It returns the updates that remain in doubt.
func (r *recorded) learnEchoes(ctx context.Context, updates []update) (doubted []update) {
	predicted := func(u update) bool { return r.predicts(ctx, u) }
	open := slices.DeleteFunc(slices.Clone(updates), predicted)
	for i := 0; i < maxEchoes && len(open) > 0; i++ {
		example := open[len(open)-1] // late values are large, and so less often equal by chance
		e, found := r.echoOf(example)
		if !found {
			break
		}
		r.addEchoes(e)
		before := len(open)
		open = slices.DeleteFunc(open, predicted)
		if before-len(open) < minRepeats { // it may be a coincidence
			return append(open, example)
		}
	}
	return open
}
