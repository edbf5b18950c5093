// Package rowof finds the row in the table of package family for what a run has recorded. The table cannot do that
// itself, because package history imports it.
package rowof

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// Family returns the row of a family. A custom family gets a default row, even if it has the name of a built-in one.
func Family(f history.Family) *family.Row {
	if row := family.Named(f.Name); !row.Custom && row.Did == f.Did {
		return row
	}
	return Custom(f)
}

// Custom returns the default row of a custom family.
func Custom(f history.Family) *family.Row {
	return &family.Row{
		Name: f.Name, Custom: true, Words: family.Words{Did: f.Did},
		On: family.Surface(f.On), Cuts: f.Cuts, Away: f.Away, Ends: f.Ends, Exits: f.Exits, Instant: f.Instant,
	}
}
