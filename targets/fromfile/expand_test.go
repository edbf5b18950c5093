package fromfile

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// documentsWith returns, for each place in a value of the type where a string can be written, a
// document that has the string there, by the path of that place.
func documentsWith(of reflect.Type, value string) map[string]any {
	all := map[string]any{}
	nest := func(of reflect.Type, name string, wrap func(any) any) {
		for path, inner := range documentsWith(of, value) {
			all[name+path] = wrap(inner)
		}
	}
	same := func(inner any) any { return inner }
	switch of {
	case reflect.TypeFor[text](), reflect.TypeFor[pattern](), reflect.TypeFor[duration]():
		return map[string]any{"": value}
	case reflect.TypeFor[clients]():
		nest(reflect.TypeFor[[]string](), "", same)
		nest(reflect.TypeFor[steps](), "", same)
		return all
	case reflect.TypeFor[map[string]history.Claim](): // which would recur without end
		type workloadClaim struct {
			Expect []string `json:"expect"`
		}
		return documentsWith(reflect.TypeFor[map[string]workloadClaim](), value)
	case reflect.TypeFor[inquiry]():
		nest(reflect.TypeFor[step](), "", same)
		all[""] = value
		return all
	}
	switch of.Kind() {
	case reflect.Pointer:
		return documentsWith(of.Elem(), value)
	case reflect.Slice:
		nest(of.Elem(), "[]", func(inner any) any { return []any{inner, inner} })
	case reflect.Map:
		nest(of.Elem(), ".*", func(inner any) any { return map[string]any{"read": inner} })
		all[".KEY"] = map[string]any{value: plainValue(of.Elem())}
	case reflect.Struct:
		for field := range of.Fields() {
			if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); key != "" {
				nest(field.Type, "."+key, func(inner any) any {
					document, _ := plainValue(of).(map[string]any)
					if slices.Contains([]string{"sql", "redis", "run"}, key) {
						delete(document, "http")
					}
					document[key] = inner
					return document
				})
			}
		}
	default:
		all[""] = value
	}
	return all
}

// plainValue returns a valid value of the type that has no templates.
func plainValue(of reflect.Type) any {
	request := map[string]any{"http": "GET /"}
	switch of {
	case reflect.TypeFor[file]():
		return map[string]any{"name": "store", "program": []string{"stored"}, "client": []string{"ask"}, "options": map[string]any{"mode": []string{"a", "b"}}}
	case reflect.TypeFor[step](), reflect.TypeFor[*step]():
		return request
	case reflect.TypeFor[fault]():
		return map[string]any{"inject": request}
	case reflect.TypeFor[members]():
		return map[string]any{"join": request, "leave": request, "list": request}
	case reflect.TypeFor[database]():
		return map[string]any{"url": "mysql://a/b"}
	case reflect.TypeFor[text](), reflect.TypeFor[pattern]():
		return "plain"
	}
	if of.Kind() == reflect.Slice {
		return []string{"a", "b"}
	}
	return map[string]any{}
}

// hasBraces reports whether a string in the value, other than the source of a text, contains {{.
func hasBraces(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.String:
		return strings.Contains(v.String(), "{{")
	case reflect.Pointer:
		return !v.IsNil() && hasBraces(v.Elem())
	case reflect.Slice, reflect.Map:
		for key, element := range v.Seq2() {
			if hasBraces(key) || hasBraces(element) {
				return true
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type() != reflect.TypeFor[text]() && hasBraces(v.Field(i)) {
				return true
			}
		}
	}
	return false
}

func TestTemplatesAreExpandedOrRefusedEverywhere(t *testing.T) {
	testtier.Full(t, "reads many files")
	readDocument := func(document any) (*file, error) {
		content, err := yaml.MarshalWithOptions(document, yaml.JSON())
		if err != nil {
			t.Fatal(err)
		}
		return read(write(t, string(content)))
	}
	var expanded []string
	for path, document := range documentsWith(reflect.TypeFor[file](), "{{.Options.mode}}") {
		f, err := readDocument(document)
		if err != nil {
			continue
		}
		f.Client.program, err = f.clientCommand(f.chosen, nil)
		if err != nil || hasBraces(reflect.ValueOf(f)) {
			t.Errorf("%s keeps its template; %v", path, err)
		}
		expanded = append(expanded, path)
	}
	for _, path := range []string{".name", ".client[]", ".claims.cap", ".files.KEY", ".client.*.headers.KEY", ".logs.patterns[]", ".trial.nemesis", ".roles[].name"} {
		if !slices.Contains(expanded, path) {
			t.Errorf("a template in %s is refused", path)
		}
	}
	for path, document := range documentsWith(reflect.TypeFor[file](), "{{.Misspelled}}") {
		if _, err := readDocument(document); err == nil && !strings.HasSuffix(path, ".answer") { // An answer needs a reply.
			t.Errorf("an unknown field in %s is accepted", path)
		}
	}
}

func TestClientCommand(t *testing.T) {
	const python = `print(f'{{"id": {request["id"]}, "outcome": "ok"}}')`
	for argument, want := range map[string]string{
		"{{.Options.acks}}/{{.Settings.batch}}": "all/8",
		python:                                  python,
		"{{badmatch,x}}":                        "{{badmatch,x}}",
		`{{"{{"}}.State}}`:                      "{{.State}}",
		"{{.Node}}":                             "the open request names the node",
		"{{.Options.acks}":                      "invalid template",
	} {
		f, err := readChosen(write(t, fmt.Sprintf("name: s\nprogram: [s]\noptions: {acks: [one, all]}\nsettings: {batch: [1]}\nclient: [ask, %q]", argument)), "acks=all")
		if err != nil {
			if !strings.Contains(err.Error(), "store.yaml:5:1: client: ") || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v; want %q", argument, err, want)
			}
			continue
		}
		if command, err := f.clientCommand(f.chosen, map[string]string{"batch": "8"}); err != nil || command[1] != want {
			t.Errorf("%s: got %q, %v; want %q", argument, command, err, want)
		}
	}
}

func TestClaimsDependOnOptions(t *testing.T) {
	for options, want := range map[string]history.Claim{
		"":         {CAP: "CP", Expect: []string{"stale read"}},
		":mode=ap": {CAP: "AP", Expect: []string{"stale read"}, Guarantees: []string{"converges"}},
	} {
		target, err := Target("../../examples/files/nacos.yaml" + options)
		if err != nil {
			t.Fatal(err)
		}
		checkEqual(t, want, target.Claim)
	}
}

func TestIgnoredPartsOfStepsAreNoted(t *testing.T) {
	target, err := Target(write(t, `{name: s, program: [s], client: {read: {run: [a], address: b, body: c, answer: "ok {{.Options.d}}"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	checkEqual(t, []string{
		"client: read: ignored headers and body, which apply only to an http step",
		"client: read: ignored address, which does not apply to a run step",
		"client: read: answer: .Options.d is not defined, so it has no value",
	}, target.Notes)
}

func TestLeaderKeysReachTheTarget(t *testing.T) {
	for keys, want := range map[string]bool{"": false, "failover: true": false, "failover: false\nleader-only: true\nleader: client\ntrial: {settle-timeout: 3s}": true} {
		target, err := Target(write(t, "name: s\nprogram: [s]\nclient: [ask]\n"+keys))
		if err != nil {
			t.Fatal(err)
		}
		got := []bool{target.NoFailover, target.LeaderOnly, target.Leaderships != nil, target.Defaults.Timeouts.Settle == 3*time.Second}
		checkEqual(t, []bool{want, want, want, want}, got)
	}
}

func TestTemplatesWithoutTheDotAreRefused(t *testing.T) {
	const choices = "options: {acks: [all, one], read-mode: [a, b]}\nsettings: {batch: [1]}\n"
	for source, want := range map[string]string{
		"{{Options.acks}}":   "write {{.Options.acks}}",
		"{{ options.acks }}": "write {{.Options.acks}}",
		"--acks={{acks}}":    "write {{.Options.acks}}",
		"{{ batch }}":        "write {{.Settings.batch}}",
		"{{Settings.other}}": "write {{.Settings.other}}",
		"{{read-mode}}":      `write {{index .Options "read-mode"}}`,
		"{{other}}":          "<nil>",
		"{{options.other}}":  "<nil>",
	} {
		for _, keys := range []string{"client: [ask, %q]", "client: [ask]\nlogs: {patterns: [%q]}", "client: [ask]\nlogs: {files: [%q]}"} {
			_, err := read(write(t, "name: s\nprogram: [s]\n"+choices+fmt.Sprintf(keys, source)))
			checkError(t, err, want)
		}
		for _, keys := range []string{"environment: {A: %q}", "command: %q", "labels: {a: %q}"} {
			_, err := composeTarget(t, choices+"nodes: ['db:1']", "services: {db: {image: store, "+fmt.Sprintf(keys, source)+"}}")
			checkError(t, err, want)
		}
	}
	_, err := read(write(t, "name: s\nprogram: [s, '{{acks}}']\nclient: [ask]\n"+choices))
	checkError(t, err, "{{.Options.NAME}}")
}
