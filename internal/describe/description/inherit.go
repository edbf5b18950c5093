package description

import (
	"maps"
	"reflect"
	"slices"
	"strings"
)

// A Setting is something about how nodes start that both a role and the system can say, such as their arguments. Each front
// end has its own types for the values, so it lists its settings and passes them to [Inherit].
type Setting struct {
	name             string // as the user writes it
	scope            scope
	inRole, inSystem bool   // whether each has a value that is not empty
	inherit          func() // gives the role the system's value
}

// A scope says which roles inherit a setting.
type scope int

const (
	namesProgram scope = iota // those that name no program in any way
	withProgram               // those that run the system's program
	everyRole
)

// Program is a setting that names the nodes' program, such as a command or an image. A role that has one inherits none of them.
func Program[T any](name string, role *T, system T) Setting {
	return Setting{name, namesProgram, hasValue(*role), hasValue(system), func() { *role = system }}
}

// OfProgram is a setting that makes sense only for one program, such as its arguments. A role that runs the system's program
// inherits it, unless the role replaces it. An empty list replaces it too.
func OfProgram[T any](name string, role *T, system T) Setting {
	return replaced(name, withProgram, role, system)
}

// Common is a setting that every role inherits, unless the role replaces it.
func Common[T any](name string, role *T, system T) Setting {
	return replaced(name, everyRole, role, system)
}

// Merged is a setting whose entries every role inherits, except for those that the role replaces.
func Merged[V any](name string, role *map[string]V, system map[string]V) Setting {
	return Setting{name, everyRole, len(*role) > 0, len(system) > 0, func() {
		merged := map[string]V{}
		maps.Copy(merged, system)
		maps.Copy(merged, *role)
		*role = merged
	}}
}

// Added is like [Merged], for functions that return entries of the form KEY=value.
func Added[Node any](name string, role *func(Node) []string, system func(Node) []string) Setting {
	own := *role
	if own == nil || system == nil {
		return replaced(name, everyRole, role, system)
	}
	return Setting{name, everyRole, true, true, func() {
		*role = func(node Node) []string { return withEntries(system(node), own(node)) }
	}}
}

// withEntries returns the inherited entries whose keys are not among the own ones, followed by those.
func withEntries(inherited, own []string) []string {
	isReplaced := func(entry string) bool {
		key, _, _ := strings.Cut(entry, "=")
		return slices.ContainsFunc(own, func(other string) bool { return strings.HasPrefix(other, key+"=") })
	}
	return append(slices.DeleteFunc(slices.Clone(inherited), isReplaced), own...)
}

func replaced[T any](name string, scope scope, role *T, system T) Setting {
	return Setting{name, scope, hasValue(*role), hasValue(system), func() {
		if reflect.ValueOf(role).Elem().IsZero() {
			*role = system
		}
	}}
}

func hasValue[T any](value T) bool { return !isEmpty(reflect.ValueOf(&value).Elem()) }

// isEmpty is like IsZero, but also holds for lists and maps without entries, and for structs of those.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	case reflect.Struct:
		for i := range v.NumField() {
			if !isEmpty(v.Field(i)) {
				return false
			}
		}
		return true
	}
	return v.IsZero()
}

// Settings record what a role and the system said before the role inherited.
type Settings []Setting

// Inherit gives a role what it inherits from the system.
func Inherit(settings ...Setting) Settings {
	ownProgram := Settings(settings).ownProgram()
	for _, setting := range settings {
		if setting.scope == everyRole || !ownProgram {
			setting.inherit()
		}
	}
	return settings
}

// FirstOwn returns the name of the first setting that the role itself has, or "".
func (all Settings) FirstOwn() string {
	return all.first(func(s Setting) bool { return s.inRole })
}

// firstOfSharedProgram returns the name of the first setting of the system that applies only with the system's program, or "".
func (all Settings) firstOfSharedProgram() string {
	return all.first(func(s Setting) bool { return s.inSystem && s.scope != everyRole })
}

func (all Settings) first(matches func(Setting) bool) string {
	if i := slices.IndexFunc(all, matches); i >= 0 {
		return all[i].name
	}
	return ""
}

func (all Settings) ownProgram() bool {
	return slices.ContainsFunc(all, func(s Setting) bool { return s.scope == namesProgram && s.inRole })
}

func (all Settings) anyProgram() bool {
	return slices.ContainsFunc(all, func(s Setting) bool { return s.scope == namesProgram && (s.inRole || s.inSystem) })
}
