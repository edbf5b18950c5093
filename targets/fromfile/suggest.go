package fromfile

import (
	"reflect"
	"slices"
	"strings"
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

// resembles reports whether a word is a key, its beginning, or the key with one slip of typing.
func resembles(word, key string) bool {
	plain := strings.NewReplacer("-", "", "_", "")
	word, key = plain.Replace(strings.ToLower(word)), plain.Replace(key)
	if len(word) < 3 {
		return false
	}
	for word != "" && key != "" && word[0] == key[0] {
		word, key = word[1:], key[1:]
	}
	if word == "" {
		return true
	}
	for word != "" && key != "" && word[len(word)-1] == key[len(key)-1] {
		word, key = word[:len(word)-1], key[:len(key)-1]
	}
	swapped := len(word) == 2 && key == word[1:]+word[:1]
	return swapped || max(len(word), len(key)) == 1
}
