package reports

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/jsonschema-go/jsonschema"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

const schemaFile = "../docs/result.schema.json"

// resultFields describes the top-level fields of result.json.
var resultFields = map[string]string{
	"version":            "Version of this file format.",
	"verdict":            "Whether the history satisfies the model. Use as_claimed to decide whether the run passes.",
	"reason":             "Why the verdict, or the first inconclusive key, is unknown.",
	"parts":              "One verdict per model, if several models checked the run.",
	"gaps":               "What the trial failed to observe, such as final reads. A run with gaps cannot pass.",
	"lost_at_ns":         "When each certainly lost update was acknowledged, as far as the history shows which updates these are.",
	"unsettled":          "Whether the updates that the final reads lack are behind, lost or in conflict.",
	"uncovered":          "Number of acknowledged updates that no read checked after the faults.",
	"vacuous":            "Why the run tested too little to count as a pass. Absent if it tested enough.",
	"coverage":           "Evidence that each fault family affected the system.",
	"as_claimed":         "The verdict compared with the target's claim: as claimed (pass), not as claimed (fail) or undecided (inconclusive).",
	"promises":           "What the user wrote and the defaults, each held, broken or not checked. The run passes if all required ones held.",
	"diverged":           "For each replica that ended behind another one, the least number of acknowledged updates that it lacks.",
	"guarantees":         "The result for each guarantee that the target claims.",
	"not_tested":         "What the run left out, apart from promises. It does not change the verdict.",
	"notes":              "Facts about how the run went. They do not change the verdict.",
	"client":             "Answers that cannot have come from the nodes that the history names, and what the client probably does.",
	"model":              "The model that the history was checked against, such as register or set.",
	"took_ns":            "Duration of the check.",
	"decisions":          "Which engine checked which keys, and why it was chosen.",
	"keys":               "Number of keys that were checked independently.",
	"keys_invalid":       "Number of keys with a violation.",
	"keys_unknown":       "Number of keys that could not be checked completely. A key can be both invalid and unknown.",
	"stale_reads":        "Lower (certain) and upper (possible) bound on the number of stale reads.",
	"lost_commits":       "Lower (certain) and upper (possible) bound on the number of lost commits.",
	"staleness":          "How out of date the stale register reads were. Absent if no read was certainly stale.",
	"lost":               "Up to 100 lost commits, ordered by time.",
	"majority":           "Certain stale reads and lost commits invoked on the majority side of a partition.",
	"minority":           "Certain stale reads and lost commits invoked on the minority side of a partition.",
	"first_violation_ns": "Completion time of the earliest operation that contradicts others.",
	"violations":         "Up to 20 violations, ordered by time, each with an explanation and its witness.",
	"set":                "Counts for the set workload.",
	"counter":            "Counts for the counter workload.",
	"queue":              "Counts for the queue workload.",
	"lock":               "Counts for the lock workload.",
	"bank":               "Counts for the bank workload.",
	"ids":                "Counts for the ids workload.",
	"log":                "Counts for the log workload.",
	"atomic_commit":      "Counts for the atomic-commit workload.",
	"transactions":       "Counts and isolation levels for a history of transactions.",
	"probes":             "What was compared among the samples of the target's probe, if it has one.",
	"assertions":         "How often each always or sometimes assertion was logged as true and as false.",
	"logs":               "The result of comparing the nodes' copies of a replicated log, if they were read.",
	"statistics":         "Availability, throughput, latency, faults and client errors.",
	"torn":               "Set if the history file was truncated; says where.",
}

// The published schema is that of the type (go test -update writes it), and results keep to it.
func TestSchema(t *testing.T) {
	schema, err := jsonschema.For[checker.Result](&jsonschema.ForOptions{TypeSchemas: map[reflect.Type]*jsonschema.Schema{
		reflect.TypeFor[history.Value]():       {Description: "Any JSON value."},
		reflect.TypeFor[checker.Verdict]():     {Type: "string", Enum: []any{checker.Valid, checker.Invalid, checker.Unknown}},
		reflect.TypeFor[checker.Conformance](): {Type: "string", Enum: []any{checker.AsClaimed, checker.NotAsClaimed, checker.Undecided}},
		reflect.TypeFor[history.Outcome]():     {Type: "string", Enum: []any{"ok", "fail", "info"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	allowMore(schema)
	schema.Schema, schema.Title = "https://json-schema.org/draft/2020-12/schema", "result.json"
	schema.Description = "The result of checking one run. Times are in nanoseconds. Later versions may add fields. Nested fields are documented at https://pkg.go.dev/github.com/rashomon-io/rashomon/checker#Result."
	for name, property := range schema.Properties {
		if property.Description = resultFields[name]; property.Description == "" {
			t.Errorf("resultFields does not describe %q", name)
		}
	}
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
	validate := func(result any) error {
		text, err := json.Marshal(result)
		if err != nil {
			t.Fatal(err)
		}
		var plain any
		if err := json.Unmarshal(text, &plain); err != nil {
			t.Fatal(err)
		}
		return resolved.Validate(plain)
	}
	for _, e := range append(others(), staleRaft(), Entry{Result: checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}}) {
		if err := validate(e.Result); err != nil {
			t.Error(err)
		}
	}
	if validate(map[string]any{"version": "one"}) == nil {
		t.Error("a version in words is accepted")
	}
}

// allowMore lets objects have further fields, and maps be nil.
func allowMore(schema *jsonschema.Schema) {
	switch {
	case schema.Properties != nil:
		schema.AdditionalProperties = nil
	case schema.Type == "object":
		schema.Type, schema.Types = "", []string{"null", "object"}
	}
	for _, of := range schema.Properties {
		allowMore(of)
	}
	for _, of := range []*jsonschema.Schema{schema.Items, schema.AdditionalProperties} {
		if of != nil {
			allowMore(of)
		}
	}
}
