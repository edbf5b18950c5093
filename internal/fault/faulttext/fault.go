package faulttext

import (
	"fmt"
	"slices"
	"strings"
)

// IfSupported, after a fault, lets a trial pass in a world that cannot inject it.
const IfSupported = "if-supported"

// A Fault has the parts of FAMILY[:SHAPE][:MODE][:OPTION…][@PROCESS][@TRIGGER]. Zero fields are left out.
type Fault struct {
	Family, Shape, Mode string
	// Rooms are groups of nodes, as in "n1,n2/n3". Such a word begins with rooms:n1,n2/n3 instead of a family and a shape.
	Rooms string
	Selector
	Options
	IfSupported bool
	// Process limits the fault to a node's processes of that name.
	Process string
	Trigger Trigger
}

// String returns the word that [ParseFault] reads. Seeds of hunts are named by it, so the order of its parts is fixed.
func (f Fault) String() string {
	parts := []string{f.Family, f.Shape, f.Mode}
	if f.Rooms != "" {
		parts = []string{RoomsWord, f.Rooms, f.Mode}
	}
	parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
	parts = slices.Concat(parts, f.Selector.parts(), f.Options.durationParts())
	if f.IfSupported {
		parts = append(parts, IfSupported)
	}
	if f.Writes != 0 {
		parts = append(parts, fmt.Sprintf("%s=%d", writesKey, f.Writes))
	}
	if f.Length == Always {
		parts = append(parts, forAlways)
	}
	return f.Trigger.After(withProcess(strings.Join(parts, ":"), f.Process))
}

func withProcess(word, process string) string {
	if process == "" {
		return word
	}
	return word + "@" + process
}

// Prefixed returns the word for a variant of a family, such as "leader:reset", "@redis-server" or "". A variant that
// begins with rooms is a word by itself, if the family takes those.
func Prefixed(f Family, variant string) string {
	switch {
	case f.Rooms && strings.HasPrefix(strings.ToLower(variant), RoomsWord+":"):
		return variant
	case strings.HasPrefix(variant, "@"):
		return f.Name + variant
	}
	return strings.TrimSuffix(f.Name+":"+variant, ":")
}
