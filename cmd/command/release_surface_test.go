package command_test

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/cmd/command"
	"github.com/rashomon-io/rashomon/cmd/textbook"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/reports/site"
	"github.com/rashomon-io/rashomon/targets"
)

var recordSurface = flag.String("record-surface", "", "write the commands, flags, keys and fields of this build to `file`")

// Each release has a surface.txt with one line for each command, flag, key of a target file
// and JSON field. The keys of a campaign file are the flags of the campaign command, and
// TestReleasedInputFilesOpen covers the keys of a workload file.
func TestReleasedSurfaceStillExists(t *testing.T) {
	current := surface{}
	commands := root()
	current.addCommand(commands)
	current.addSchema("", targetSchema(t))
	current.addHistory(t)
	for file, value := range map[string]any{
		history.TrialFile: history.Manifest{}, history.NemesisFile: history.Event{}, history.ResultFile: checker.Result{},
		reports.ComparisonFile: reports.Comparison{}, textbook.File: textbook.Textbook{}, "attach": attach.Cluster{},
	} {
		current.addJSON("json "+file+" ", reflect.TypeOf(value), nil)
	}
	if *recordSurface != "" {
		write(t, *recordSurface, strings.Join(slices.Sorted(maps.Keys(current)), "\n")+"\n")
	}
	files, _ := filepath.Glob(filepath.Join(releases, "*", "surface.txt"))
	if len(files) == 0 {
		t.Fatal("no release has a surface.txt")
	}
	for _, file := range files {
		for line := range strings.Lines(read(t, file)) {
			line = strings.TrimSpace(line)
			if !current[line] && !current[resolveAlias(commands, line)] {
				t.Errorf("%s: removed or changed: %s", file, line)
			}
		}
	}
}

// resolveAlias returns the line of a flag under the name that the flag has now, if the command
// still accepts the name in the line.
func resolveAlias(root *cobra.Command, line string) string {
	path, rest, _ := strings.Cut(line, " --")
	name, kind, _ := strings.Cut(rest, " ")
	if words := strings.Fields(path); len(words) > 2 && words[0] == "flag" {
		if c, _, err := root.Find(words[2:]); err == nil && c.Flags().Lookup(name) != nil {
			return fmt.Sprintf("%s --%s %s", path, c.Flags().Lookup(name).Name, kind)
		}
	}
	return line
}

func root() *cobra.Command {
	return command.RootOf(command.Command{Name: "rashomon", Targets: targets.All, Commands: []*cobra.Command{textbook.Command(targets.All)}})
}

type surface map[string]bool

func (s surface) addCommand(c *cobra.Command) {
	for _, name := range append([]string{c.Name()}, c.Aliases...) {
		s["command "+strings.TrimSuffix(c.CommandPath(), c.Name())+name] = true
	}
	add := func(f *pflag.Flag) {
		s[fmt.Sprintf("flag %s --%s %s", c.CommandPath(), f.Name, f.Value.Type())] = true
		if f.Shorthand != "" {
			s[fmt.Sprintf("shorthand %s -%s --%s", c.CommandPath(), f.Shorthand, f.Name)] = true
		}
	}
	c.LocalFlags().VisitAll(add)
	c.InheritedFlags().VisitAll(add)
	for _, child := range c.Commands() {
		s.addCommand(child)
	}
}

// targetSchema returns the schema of target files. A test in targets/fromfile checks that it
// matches the types that the files are decoded into.
func targetSchema(t *testing.T) (schema *jsonschema.Schema) {
	if err := json.Unmarshal([]byte(read(t, "../../docs/target.schema.json")), &schema); err != nil {
		t.Fatal(err)
	}
	return schema
}

func (s surface) addSchema(path string, schema *jsonschema.Schema) {
	if schema == nil {
		return
	}
	for _, name := range append(slices.Clone(schema.Types), schema.Type) {
		if name != "" && name != "null" && path != "" {
			s["yaml target "+path+" "+name] = true
		}
	}
	for key, value := range schema.Properties {
		s.addSchema(path+"."+key, value)
	}
	for _, alternative := range schema.AnyOf {
		s.addSchema(path, alternative)
	}
	s.addSchema(path+"[]", schema.Items)
	s.addSchema(path+".*", schema.AdditionalProperties)
}

// addHistory adds the fields of history.jsonl, which is not written from a struct.
func (s surface) addHistory(t *testing.T) {
	var text bytes.Buffer
	err := history.WriteHistory(&text, history.History{Operations: []history.Operation{
		{Process: 1, Node: "n1", Kind: history.Write, Key: "k", Input: history.Ints(1), Invoke: 1, Complete: 2, Outcome: history.Fail, Error: "refused"},
	}})
	for decoder := json.NewDecoder(&text); err == nil && decoder.More(); {
		var line map[string]any
		err = decoder.Decode(&line)
		for key, value := range line {
			s[fmt.Sprintf("json %s .%s %s", history.HistoryFile, key, jsonType(reflect.TypeOf(value)))] = true
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// addJSON adds the fields below a value of type t. Parents ends the recursion.
func (s surface) addJSON(path string, t reflect.Type, parents []reflect.Type) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if slices.Contains(parents, t) {
		return
	}
	parents = append(slices.Clone(parents), t)
	if !strings.HasSuffix(path, " ") {
		s[path+" "+jsonType(t)] = true
	}
	switch {
	case jsonType(t) == "array":
		s.addJSON(path+"[]", t.Elem(), parents)
	case jsonType(t) == "object" && t.Kind() == reflect.Map:
		s.addJSON(path+".*", t.Elem(), parents)
	case jsonType(t) == "object":
		for field := range t.Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if field.Anonymous && name == "" {
				s.addJSON(path, field.Type, parents)
			} else if field.IsExported() && name != "-" {
				s.addJSON(path+"."+cmp.Or(name, field.Name), field.Type, parents)
			}
		}
	}
}

func jsonType(t reflect.Type) string {
	switch kind := t.Kind(); {
	case t.Implements(reflect.TypeFor[encoding.TextMarshaler]()), kind == reflect.String:
		return "string"
	case t.Implements(reflect.TypeFor[json.Marshaler]()), kind == reflect.Interface:
		return "any"
	case kind == reflect.Struct, kind == reflect.Map:
		return "object"
	case kind == reflect.Slice, kind == reflect.Array:
		return "array"
	case kind == reflect.Bool:
		return "boolean"
	}
	return "number"
}

func TestReleasedRoutesStillExist(t *testing.T) {
	dir := copyOf(t, "c37197a")
	for _, run := range []string{"raft", "commit", "register-stale"} {
		write(t, filepath.Join(dir, run, history.ReportFile), "the report")
	}
	write(t, filepath.Join(dir, "raft", history.PorcupineFile), "the drawing")
	const raft, commit, stale = `"/raft/report.html"`, `"/commit/report.html"`, `"/register-stale/report.html"`
	for _, route := range []struct{ url, want, absent string }{
		{"/", commit, ""},
		{"/?system=raft", raft, commit},
		{"/?workload=register", raft, commit},
		{"/?nemesis=partition", stale, commit},
		{"/?world=docker", "<html", commit},
		{"/?verdict=invalid", "<html", commit},
		{"/?text=stale+read", stale, commit},
		{"/style.css", "color", ""},
		{"/compare?run=raft&run=register-stale", "lww", ""},
		{"/raft/report.html", "the report", ""},
		{"/raft/porcupine.html", "the drawing", ""},
	} {
		status, body := get(t, dir, route.url)
		if status != http.StatusOK || !strings.Contains(body, route.want) || route.absent != "" && strings.Contains(body, route.absent) {
			t.Errorf("GET %s: status %d; want 200 and a page with %q and without %q", route.url, status, route.want, route.absent)
		}
	}
}

// get requests a page from the site that the serve command shows for dir.
func get(t *testing.T, dir, url string) (status int, body string) {
	pages, err := site.New(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer pages.Close()
	response := httptest.NewRecorder()
	pages.ServeHTTP(response, httptest.NewRequest(http.MethodGet, "http://localhost"+url, nil))
	return response.Code, response.Body.String()
}
