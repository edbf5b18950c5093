package fromfile

import (
	"encoding/json"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Client programs depend on these documented fields.
func TestClientProtocolHasItsDocumentedFields(t *testing.T) {
	for op, fields := range map[history.Kind][]string{
		opening:       {"id", "op", "key", "value", "timeout", "node", "address", "ports"},
		history.Write: {"id", "op", "key", "value", "timeout"},
	} {
		line := request{ID: 1, Op: op, Node: "n1", Address: "127.0.0.1:1", Ports: map[string]string{"admin": "127.0.0.1:2"}}.line()
		var sent map[string]any
		if err := json.Unmarshal(line, &sent); err != nil {
			t.Fatal(err)
		}
		for _, field := range fields {
			if _, ok := sent[field]; !ok {
				t.Errorf("the request %s has no field %q", line, field)
			}
		}
	}
	var got answer
	err := json.Unmarshal([]byte(`{"id":1,"outcome":"no","value":7,"error":"held"}`), &got)
	if err != nil || got.ID != 1 || got.Outcome != "no" || string(got.Value) != "7" || got.Error != "held" {
		t.Errorf("the answer is read as %+v, %v", got, err)
	}
}
