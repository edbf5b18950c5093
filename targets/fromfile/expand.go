package fromfile

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Values of the type text are templates that are filled in for each node or request. This file
// handles templates in all other strings of a target file.

// fieldReference matches the start of a template action that uses a field, such as {{.Options.a}}.
var fieldReference = regexp.MustCompile(`\{\{([^{}]*[\s($-])?\.[A-Za-z]`)

// isTemplate reports whether a string is meant as a template. Braces that cannot be one, as in a
// Python f-string or an Erlang tuple, are ordinary text.
func isTemplate(source string) bool {
	if !strings.Contains(source, "{{") {
		return false
	}
	_, err := newText(source)
	return err == nil || fieldReference.MatchString(source)
}

var (
	// dotlessField captures the map and the name in an action such as {{Options.a}} or {{if options.a}}.
	dotlessField = regexp.MustCompile(`\{\{(?:[^{}]*[\s(|-])?((?i:options|settings))\.(\w+(?:-\w+)*)[^{}]*\}\}`)
	// bareName captures the name in an action such as {{a}}.
	bareName = regexp.MustCompile(`\{\{-?\s*(\w+(?:-\w+)*)\s*-?\}\}`)
)

// refuseDotless returns an error if source refers to an option or a setting without the leading dot.
// That is not a template, so it would be passed on as it is.
func (f *file) refuseDotless(source string) error {
	if !strings.Contains(source, "{{") {
		return nil
	}
	if _, err := newText(source); err == nil {
		return nil
	}
	for _, match := range slices.Concat(dotlessField.FindAllStringSubmatch(source, -1), bareName.FindAllStringSubmatch(source, -1)) {
		var field string
		name := match[len(match)-1]
		switch {
		case f.Options[name] != nil:
			field = "Options"
		case f.Settings[name] != nil:
			field = "Settings"
		case len(match) == 3 && (match[1] == "Options" || match[1] == "Settings"):
			field = match[1]
		default:
			continue
		}
		if strings.Contains(name, "-") {
			return fmt.Errorf("invalid template %.60s; write {{index .%s %q}}", match[0], field, name)
		}
		return fmt.Errorf("invalid template %.60s; write {{.%s.%s}}, with the leading dot", match[0], field, name)
	}
	return nil
}

// expandString fills in source if it is a template. The fields that it may use are named in errors.
func expandString(source string, from any, fields string) (string, error) {
	if !isTemplate(source) {
		return source, nil
	}
	t, err := newText(source)
	if err == nil {
		source, err = t.fill(from)
	}
	if err != nil {
		return "", fmt.Errorf(`%w; this value can use %s, and {{"{{"}} gives literal braces`, err, fields)
	}
	return source, nil
}

// clientCommand returns the command of the client program, or nil if the client consists of steps.
func (f *file) clientCommand(options, settings map[string]string) (command []string, err error) {
	from := struct {
		Dir               string
		Options, Settings map[string]string
	}{filepath.Dir(f.path), options, settings}
	for i, source := range f.Client.program {
		word, err := expandString(source, from, ".Options, .Settings and .Dir (the open request names the node)")
		if err = cmp.Or(f.refuseDotless(source), err); err != nil {
			return nil, fmt.Errorf("client: %w", err)
		}
		if f.Client.source == nil || i == 0 || word != "" || source == "" {
			command = append(command, word)
		}
	}
	return command, nil
}

// validateOptions refuses options that cannot be chosen from.
func (f *file) validateOptions() error {
	if f.Downgrade != nil && f.Options[version] == nil {
		return fmt.Errorf("downgrade: it applies only to a target with an option named %s", version)
	}
	for name, values := range f.Options {
		switch {
		case len(values) < 2:
			return fmt.Errorf("options: %s: list at least two values, with the default first", name)
		case isTemplate(name) || slices.ContainsFunc(values, func(value word) bool { return isTemplate(string(value)) }):
			return fmt.Errorf("options: %s: an option cannot contain a template; put the template where the option is used", name)
		}
	}
	return nil
}

// expand fills in the templates that are the same for a whole trial, given the chosen options.
func (f *file) expand(options map[string]string) error {
	return expander{Dir: filepath.Dir(f.path), Options: options, file: f}.walk(reflect.ValueOf(f).Elem())
}

// An expander is what those templates are filled in from.
type expander struct {
	Dir     string
	Options map[string]string

	file *file
}

func (e expander) fill(source string) (string, error) {
	if err := e.file.refuseDotless(source); err != nil {
		return "", err
	}
	return expandString(source, e, ".Options and .Dir")
}

// walk expands all strings in an addressable value. Its errors start with the keys that lead there.
func (e expander) walk(v reflect.Value) error {
	switch value := v.Addr().Interface().(type) {
	case *text:
		return nil
	case *clients:
		if err := e.walk(reflect.ValueOf(&value.source).Elem()); err != nil {
			return err
		}
		return e.walk(reflect.ValueOf(&value.steps).Elem())
	case *inquiry:
		return errors.Join(e.walk(reflect.ValueOf(&value.word).Elem()), e.walk(reflect.ValueOf(&value.step).Elem()))
	case *pattern:
		return e.walkPattern(value)
	}
	switch v.Kind() {
	case reflect.String:
		filled, err := e.fill(v.String())
		v.SetString(filled)
		return err
	case reflect.Pointer:
		if !v.IsNil() {
			return e.walk(v.Elem())
		}
	case reflect.Slice:
		return e.walkList(v)
	case reflect.Map:
		return e.walkMap(v)
	case reflect.Struct:
		for i := range v.NumField() {
			if key, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ","); key != "" {
				if err := e.walk(v.Field(i)); err != nil {
					return fmt.Errorf("%s: %w", key, err)
				}
			}
		}
	}
	return nil
}

// walkPattern removes a pattern that expands to nothing, which would match every line.
func (e expander) walkPattern(p *pattern) error {
	if p.Regexp == nil {
		return nil
	}
	if !isTemplate(p.String()) {
		return e.file.refuseDotless(p.String())
	}
	source, err := e.fill(p.String())
	p.Regexp = nil
	if err == nil && source != "" {
		p.Regexp, err = regexp.Compile(source)
	}
	return err
}

// walkList drops the entries that expand to nothing, so that an entry can depend on an option.
func (e expander) walkList(list reflect.Value) error {
	if list.Len() == 0 {
		return nil
	}
	kept := reflect.MakeSlice(list.Type(), 0, list.Len())
	for i := range list.Len() {
		entry := list.Index(i)
		wasEmpty := entry.IsZero()
		if err := e.walk(entry); err != nil {
			return err
		}
		if wasEmpty || !entry.IsZero() {
			kept = reflect.Append(kept, entry)
		}
	}
	list.Set(kept)
	return nil
}

// walkMap expands keys and values, and drops the entries whose key expands to nothing.
func (e expander) walkMap(m reflect.Value) error {
	if m.IsNil() {
		return nil
	}
	expanded := reflect.MakeMap(m.Type())
	keys := m.MapKeys()
	slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
	for _, key := range keys {
		value := reflect.New(m.Type().Elem()).Elem()
		value.Set(m.MapIndex(key))
		name, err := e.fill(key.String())
		if err == nil {
			err = e.walk(value)
		}
		filled := reflect.ValueOf(name).Convert(key.Type())
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", key, err)
		case expanded.MapIndex(filled).IsValid():
			return fmt.Errorf("%s: the key %q occurs twice after its template is filled in", key, name)
		case name != "" || key.String() == "":
			expanded.SetMapIndex(filled, value)
		}
	}
	m.Set(expanded)
	return nil
}
