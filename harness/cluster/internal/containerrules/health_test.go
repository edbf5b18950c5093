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
		overrides         cluster.Check
		patience, timeout time.Duration
	}{
		{cluster.Check{}, 9 * time.Second, time.Second},
		{cluster.Check{StartPeriod: time.Minute, Retries: 30}, 2 * time.Minute, time.Second},
		{cluster.Check{Interval: time.Second, Timeout: time.Minute}, 5 * time.Second, time.Minute},
	} {
		want := cluster.Check{Command: []string{"ping"}, Patience: test.patience, Timeout: test.timeout}
		if got, err := s.imageCheck("checked", test.overrides); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with %+v: got %+v, %v; want %+v", test.overrides, got, err, want)
		}
	}
	if _, err := s.imageCheck("plain", cluster.Check{Retries: 1}); !errors.Is(err, errNoCheck) {
		t.Errorf("an image without a check: %v", err)
	}
}
