package fromfile

import (
	"reflect"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/typo"
)

// maxSuggested limits the keys that an error suggests.
const maxSuggested = 3

// synonyms maps the keys of other tools to ours.
var synonyms = map[string]string{"command": "program", "cmd": "program", "package": "go", "setup": "prepare"}

// suggestKeys returns a clause with the keys that an unknown one resembles, or "".
func suggestKeys(unknown string) string {
	var similar []string
	var visit func(section reflect.Type, place string)
	visit = func(section reflect.Type, place string) {
		for field := range section.Fields() {
			key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if key == "" || key == "-" {
				continue
			}
			if resembles(unknown, key) || place == "" && synonyms[unknown] == key {
				similar = append(similar, key+place)
			}
			if field.Type.Kind() == reflect.Struct {
				visit(field.Type, " under "+key)
			}
		}
	}
	visit(reflect.TypeFor[file](), "")
	visit(reflect.TypeFor[step](), " in a step")
	similar = slices.DeleteFunc(similar, func(key string) bool { return key == unknown })
	slices.SortStableFunc(similar, func(a, b string) int { return len(a) - len(b) })
	if len(similar) == 0 {
		return ""
	}
	return " (did you mean " + strings.Join(similar[:min(len(similar), maxSuggested)], ", or ") + "?)"
}

// suggestFields returns a clause that lists the names that a template can use on its data, or "".
func suggestFields(data any) string {
	if statement, ok := data.(*bound); ok { // whose own method is not for users
		data = statement.question
	}
	typ := reflect.TypeOf(data)
	if typ == nil || typ.Kind() != reflect.Struct {
		return ""
	}
	var names []string
	for method := range typ.Methods() {
		names = append(names, method.Name)
	}
	for _, field := range reflect.VisibleFields(typ) {
		if field.IsExported() && !field.Anonymous {
			names = append(names, field.Name)
		}
	}
	slices.Sort(names)
	return "; this template has ." + strings.Join(names, ", .")
}

// resembles reports whether a word is a key, its beginning, or the key with one slip of typing.
func resembles(word, key string) bool {
	plain := strings.NewReplacer("-", "", "_", "")
	word, key = plain.Replace(strings.ToLower(word)), plain.Replace(key)
	if len(word) < 3 {
		return false
	}
	return strings.HasPrefix(key, word) || typo.OneApart(word, key)
}
