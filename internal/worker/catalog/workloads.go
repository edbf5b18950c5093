package catalog

import "github.com/rashomon-io/rashomon/internal/analysis/workloadtable"

// A Workload describes what clients do and what the check of their history can find.
type Workload struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Detects     string `json:"detects,omitempty"`
}

// WorkloadOf describes the workload with the given name. A custom workload has only a name.
func WorkloadOf(name string) Workload {
	row := workloadtable.Of(name)
	return Workload{Name: name, Description: row.Does, Detects: row.Detects}
}
