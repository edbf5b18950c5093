package view

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// ellipsis stands for items that a witness leaves out.
const ellipsis = "…"

// marked returns the witness with an ellipsis in its values at each omission. The reads of a set
// get none, because Call prints only whether they contain certain elements.
func marked(v anomaly.Violation) []history.Operation {
	witness := slices.Clone(v.Witness)
	omissions := slices.Clone(v.Omissions)
	slices.SortStableFunc(omissions, func(a, b anomaly.Omission) int { return slices.Compare(b.At, a.At) }) // an insertion moves only later items
	for _, gap := range omissions {
		if gap.Operation < 0 || gap.Operation >= len(witness) || witness[gap.Operation].Kind == history.ReadAll {
			continue
		}
		value := &witness[gap.Operation].Output
		if gap.In == "input" {
			value = &witness[gap.Operation].Input
		}
		list := json.RawMessage("[]")
		if !value.IsNone() {
			list, _ = json.Marshal(value) // a Value is always JSON
		}
		*value = history.JSON(withEllipsis(list, gap.At))
	}
	return witness
}

// withEllipsis inserts an ellipsis at a path. It ignores a path that the list does not have.
func withEllipsis(list json.RawMessage, path []int) json.RawMessage {
	var items []json.RawMessage
	if json.Unmarshal(list, &items) != nil || len(path) == 0 || path[0] < 0 || path[0] > len(items) || len(path) > 1 && path[0] == len(items) {
		return list
	}
	if len(path) == 1 {
		items = slices.Insert(items, path[0], json.RawMessage(`"`+ellipsis+`"`))
	} else {
		items[path[0]] = withEllipsis(items[path[0]], path[1:])
	}
	list, _ = json.Marshal(items) // which were just decoded
	return list
}

// unquoted prints the ellipses in JSON text as marks instead of strings.
func unquoted(text string) string {
	return strings.NewReplacer(`"`+ellipsis+`"`, ellipsis, fmt.Sprintf("%+q", ellipsis), ellipsis).Replace(text)
}

// markedIntegers prints a list of integers and ellipses.
func markedIntegers(output history.Value) string {
	return Clean(strings.ReplaceAll(unquoted(strings.Trim(output.String(), "[]")), ",", ", "), 120)
}
