package containerrules

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestImageCheckTakesOverrides(t *testing.T) {
	images := map[string]cluster.Check{
		"checked": {Command: []string{"ping"}, Interval: 2 * time.Second, Timeout: time.Second, StartPeriod: time.Second, Retries: 4},
	}
	s := NewStartup(cluster.Spec{}, World{ImageCheck: func(_ context.Context, name string) (cluster.Check, error) { return images[name], nil }})
	for _, test := range []struct {
		overrides, want cluster.Check
	}{
		{
			cluster.Check{},
			cluster.Check{Patience: 9 * time.Second, Timeout: time.Second, StartPeriod: time.Second, Interval: 2 * time.Second, Retries: 4},
		},
		{
			cluster.Check{StartPeriod: time.Minute, Retries: 30},
			cluster.Check{Patience: 2 * time.Minute, Timeout: time.Second, StartPeriod: time.Minute, Interval: 2 * time.Second, Retries: 30},
		},
		{
			cluster.Check{Interval: time.Second, Timeout: time.Minute},
			cluster.Check{Patience: 5 * time.Second, Timeout: time.Minute, StartPeriod: time.Second, Interval: time.Second, Retries: 4},
		},
	} {
		want := test.want
		want.Command = []string{"ping"}
		if got, err := s.imageCheck("checked", test.overrides); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with %+v: got %+v, %v; want %+v", test.overrides, got, err, want)
		}
	}
	if _, err := s.imageCheck("plain", cluster.Check{Retries: 1}); !errors.Is(err, errNoCheck) {
		t.Errorf("an image without a check: %v", err)
	}
}
