package checker

import (
	"encoding/json"

	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// UnmarshalJSON reads a result.json of any version. The warnings of version 1 become Notes, and its caveats NotTested.
func (r *Result) UnmarshalJSON(text []byte) error {
	type fields Result
	stored := struct {
		*fields
		Caveats  counts.NotTested `json:"caveats"`
		Warnings []string         `json:"warnings"`
	}{fields: (*fields)(r)}
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	r.NotTested = append(r.NotTested, stored.Caveats...)
	r.Notes = append(r.Notes, stored.Warnings...)
	for _, p := range r.Promises {
		if p.Name == "only running nodes answer" { // as version 1 stored it
			r.Client = p.Detail
		}
	}
	return nil
}
