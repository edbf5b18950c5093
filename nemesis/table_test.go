package nemesis

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

func TestEveryRowIsImplemented(t *testing.T) {
	implemented := xslices.Map(builtin, (*Family).row)
	for _, row := range family.All {
		if !slices.Contains(implemented, row) {
			t.Errorf("%s has a row, but is not in builtin", row.Name)
		}
	}
	for _, f := range builtin {
		if !slices.Contains(family.All, f.row()) {
			t.Errorf("%s is in builtin, but its row is not in family.All", f.Name)
		}
		if f.Doc == "" || len(f.Shapes) == 0 {
			t.Errorf("%s needs a Doc and Shapes", f.Name)
		}
		if f.On == history.OnNodes && f.Inject == nil {
			t.Errorf("%s needs an Inject function", f.Name)
		}
	}
	if !t.Failed() && !slices.Equal(implemented, family.All) {
		t.Error("builtin must have the order of family.All")
	}
}

// A hunt leaves out the variants that it cannot parse, so a misspelled one would go unnoticed.
func TestHuntsListOnlyVariantsThatExist(t *testing.T) {
	for _, row := range family.All {
		for _, variants := range row.Hunts {
			for _, variant := range variants {
				word := faulttext.Fault{Family: row.Name, Shape: variant.Shape, Mode: variant.Mode}
				if _, err := Parse(word.String(), 0); err != nil || variant.Weight < 1 {
					t.Errorf("%s has the variant %+v: %v", row.Name, variant, err)
				}
			}
		}
	}
}
