package fromfile

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/google/go-cmp/cmp"
	"github.com/google/jsonschema-go/jsonschema"

	"github.com/rashomon-io/rashomon/harness/history"
)

const schemaFile = "../../docs/target.schema.json"

var update = flag.Bool("update", false, "write "+schemaFile)

// The published schema is that of the type (go test -update writes it), and the examples keep to it.
func TestSchema(t *testing.T) {
	scalar := &jsonschema.Schema{Types: []string{"string", "number"}}
	known := map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[text]():         scalar,
		reflect.TypeFor[duration]():     {Type: "string"},
		reflect.TypeFor[word]():         scalar,
		reflect.TypeFor[statements]():   {Types: []string{"string", "array"}, Items: scalar},
		reflect.TypeFor[pattern]():      {Type: "string", Format: "regex"},
		reflect.TypeFor[history.Kind](): {Type: "string"},
	}

	claim, err := jsonschema.For[history.Claim](&jsonschema.ForOptions{TypeSchemas: known})
	if err != nil {
		t.Fatal(err)
	}
	claim.Required = nil
	ofWorkload := claim.CloneSchemas()
	for _, general := range []string{"cap", "posix", "survives", "workloads"} {
		delete(ofWorkload.Properties, general)
	}
	claim.Properties["workloads"].AdditionalProperties = ofWorkload
	known[reflect.TypeFor[history.Claim]()] = claim
	question, err := jsonschema.For[step](&jsonschema.ForOptions{TypeSchemas: known})
	if err != nil {
		t.Fatal(err)
	}
	goProgram, err := jsonschema.For[goClient](&jsonschema.ForOptions{TypeSchemas: known})
	if err != nil {
		t.Fatal(err)
	}
	known[reflect.TypeFor[clients]()] = &jsonschema.Schema{AnyOf: []*jsonschema.Schema{
		goProgram,
		{Type: "array", Items: &jsonschema.Schema{Type: "string"}, Description: "the command that starts the client program"},
		{Type: "object", AdditionalProperties: question, Description: "a step for each operation, keyed by operation name"},
	}}
	known[reflect.TypeFor[actions]()] = &jsonschema.Schema{AnyOf: []*jsonschema.Schema{question.CloneSchemas(), {Type: "array", Items: question.CloneSchemas()}}}
	inquiryOf := func(words ...any) []*jsonschema.Schema {
		return []*jsonschema.Schema{{Type: "string", Enum: words}, question.CloneSchemas()}
	}
	known[reflect.TypeFor[inquiry]()] = &jsonschema.Schema{}
	schema, err := jsonschema.For[file](&jsonschema.ForOptions{TypeSchemas: known})
	if err != nil {
		t.Fatal(err)
	}
	schema.Properties["ready"].AnyOf = inquiryOf(history.Read, history.Write)
	schema.Properties["leader"].AnyOf = inquiryOf(byClient)
	schema.Properties["lacks"].Items.Enum = []any{history.CompareAndSet}
	schema.Schema, schema.Title = "https://json-schema.org/draft/2020-12/schema", "Rashomon target file"
	schema.Description = "See https://github.com/rashomon-io/rashomon/blob/main/docs/reference/target-file.md"
	text, err := json.MarshalIndent(schema, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	text = append(text, '\n')
	if *update {
		if err := os.WriteFile(schemaFile, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	published, err := os.ReadFile(schemaFile)
	if err != nil || !bytes.Equal(published, text) {
		t.Errorf("%v; -published +as it is:\n%s", err, cmp.Diff(string(published), string(text)))
	}

	resolved, err := schema.Resolve(nil)
	if err != nil {
		t.Fatal(err)
	}
	validate := func(content []byte) error {
		var plain any
		if err := yaml.Unmarshal(content, &plain); err != nil {
			t.Fatal(err)
		}
		return resolved.Validate(plain)
	}
	examples, err := filepath.Glob("../../examples/*/*.yaml")
	if err != nil || len(examples) == 0 {
		t.Fatalf("no examples, %v", err)
	}
	for _, example := range examples {
		content, err := os.ReadFile(example)
		if err != nil {
			t.Fatal(err)
		}
		if err := validate(content); err != nil {
			t.Errorf("%s: %v", example, err)
		}
		if _, err := read(example); err != nil {
			t.Error(err)
		}
	}
	if validate([]byte("name: store\nclient: [ask]\ncolour: red")) == nil {
		t.Error("a field that no file has is accepted")
	}
}
