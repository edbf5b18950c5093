package harness

import (
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/execution/settings"
)

func TestRedrawnRunHasTheRecordedSettings(t *testing.T) {
	test := Trial{Target: Target{Settings: []Setting{{Name: "mode"}}}, Deletes: 5, Timeouts: Timeouts{Start: time.Hour}}
	want := settings.Values{Seed: 2, ValueSize: 64, SyncTime: time.Second, Settings: map[string]string{"mode": "fast"}, StartTimeout: 1, SettleTimeout: 2}
	varied, err := test.vary(want)
	want.StartTimeout = time.Hour
	if got := settings.Of(settings.InTrial(&varied)); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
