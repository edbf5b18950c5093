package fromfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// requestFields are the optional fields of those workloads' inputs. A program gets only those that its file lists,
// because one that overlooked a field would answer another request than the history records.
var requestFields = map[string]kvop.Features{
	"limit":      kvop.Limits,
	"count_only": kvop.Counts,
	"revision":   kvop.PastReads | kvop.WatchesFromRevision | kvop.RevisionConditions,
	"progress":   kvop.ProgressRequests,
}

func (f *file) validateRequestFields() error {
	for _, name := range f.RequestFields {
		if f.Client.program == nil {
			return errors.New("request-fields applies only to a client program; remove it (a step supports the fields that it sends)")
		}
		if requestFields[name] == 0 {
			return fmt.Errorf("request-fields: unknown field %q (want limit, count_only, revision or progress)", name)
		}
	}
	return nil
}

// kvRequest returns the request for an operation of package kv, or an error if the program may not know a field.
func (p *programs) kvRequest(o history.Operation) (request, error) {
	r, err := kvop.ParseRequest(&o)
	if err != nil {
		return request{}, harness.Definite(err)
	}
	var missing []string
	for name, features := range requestFields {
		if r.Features()&features != 0 && !slices.Contains(p.fields, name) {
			missing = append(missing, name)
		}
	}
	slices.Sort(missing)
	if len(missing) > 0 {
		return request{}, unsupported("the target file does not list %s under request-fields", strings.Join(missing, " and "))
	}
	return request{Op: o.Kind, Key: newTxnStep(r.Step).Key, Value: o.Input}, nil
}

// kvOutput returns the output of an ok. That of a get may be the bare value, as for a register.
func (a answer) kvOutput(o history.Operation) (output history.Value, err error) {
	value := a.Value
	if len(value) == 0 || string(value) == "null" {
		return output, nil
	}
	if o.Kind == kv.Get && value[0] != '{' {
		var number int64
		if json.Unmarshal(value, &number) != nil {
			return output, harness.Corrupt(string(value))
		}
		return history.JSON(map[string]any{"entries": [][]any{{o.Key, number}}}), nil
	}
	if output.UnmarshalJSON(value) != nil {
		return output, harness.Corrupt(string(value))
	}
	return output, nil
}
