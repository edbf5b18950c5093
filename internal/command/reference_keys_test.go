package command_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"
)

// publishedSchema reads the published schema, which the tests of package fromfile generate from its types.
func publishedSchema(t *testing.T) *jsonschema.Schema {
	var schema jsonschema.Schema
	if err := json.Unmarshal([]byte(read(t, "../../docs/target.schema.json")), &schema); err != nil {
		t.Fatal(err)
	}
	return &schema
}

func isStepSchema(schema *jsonschema.Schema) bool { return schema.Properties["http"] != nil }

func writeTargetKeys(t *testing.T, m *markdown) { m.keyTable(publishedSchema(t)) }

func writeStepKeys(t *testing.T, m *markdown) {
	forms := publishedSchema(t).Properties["ready"].AnyOf
	m.keyTable(forms[slices.IndexFunc(forms, isStepSchema)])
}

func (m *markdown) keyTable(schema *jsonschema.Schema) {
	m.table(append([][]string{{"Key", "Meaning"}}, keyRows("", schema)...))
}

// keyRows lists the described keys of an object and of those inside it, except for the keys of steps.
func keyRows(prefix string, object *jsonschema.Schema) (rows [][]string) {
	descend := func(prefix string, inner *jsonschema.Schema) {
		if inner != nil && !isStepSchema(inner) {
			rows = append(rows, keyRows(prefix, inner)...)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(object.Properties)) {
		key, value := prefix+name, object.Properties[name]
		if value.Description == "" {
			continue
		}
		rows = append(rows, []string{codeSpan(key), plainText(value.Description)})
		descend(key+".", value)
		descend(key+"[].", value.Items)
		descend(key+".NAME.", value.AdditionalProperties)
	}
	return rows
}
