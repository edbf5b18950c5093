package marks

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// RowOf returns the row of a family. A custom family gets a default row, even if it has the name of a built-in one.
func RowOf(f history.Family) *family.Row {
	if row := family.Named(f.Name); !row.Custom && row.Did == f.Did {
		return row
	}
	return CustomRow(f)
}

// CustomRow returns the default row of a custom family.
func CustomRow(f history.Family) *family.Row {
	return &family.Row{
		Name: f.Name, Custom: true, Words: family.Words{Did: f.Did},
		On: family.Surface(f.On), Cuts: f.Cuts, Away: f.Away, Ends: f.Ends, Exits: f.Exits, Instant: f.Instant,
	}
}
