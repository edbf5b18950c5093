package marks

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

func TestBuiltInFamiliesHaveTheirRows(t *testing.T) {
	surfaces := []history.Surface{history.OnNodes, history.OnLinks, history.OnClocks, history.OnMembers}
	counters := []history.Counter{"", history.BytesDropped, history.BitsFlipped, history.FailedCalls, history.DelayedSyncs}
	for i, f := range history.Families {
		if RowOf(f) != family.All[i] {
			t.Errorf("%s has the row %+v", f.Name, RowOf(f))
		}
		if !slices.Contains(surfaces, f.On) || !slices.Contains(counters, f.DiskEffect()) {
			t.Errorf("%s acts on %q and counts %q, which package history must know", f.Name, f.On, f.DiskEffect())
		}
	}
}

func TestACustomFamilyGetsADefaultRow(t *testing.T) {
	replaceable := family.Names(func(row *family.Row) bool { return row.Replaceable })
	for _, name := range append(replaceable, "flush") {
		row := RowOf(history.Event{Family: name, Own: &history.Family{Ends: true, Exits: true}}.Of())
		if !row.Custom || row.Name != name || !row.LosesSyncedData() {
			t.Errorf("%s lacks what its event states: %+v", name, row)
		}
		if row.Effects != (family.Effects{}) || row.Maintenance || row.LosesReply {
			t.Errorf("%s has properties of a built-in family: %+v", name, row)
		}
	}
}

// A built-in family must not break the programs that already have a custom one of its name.
func TestNewFamiliesAreReplaceable(t *testing.T) {
	const irreplaceable = 17
	for _, row := range family.All[irreplaceable:] {
		if !row.Replaceable {
			t.Errorf("%s must set Replaceable", row.Name)
		}
	}
}
