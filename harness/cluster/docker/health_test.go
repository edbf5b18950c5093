package docker

import (
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestImageCheckTakesOverrides(t *testing.T) {
	t.Setenv("DOCKER_HOST", serveEngine(t, filepath.Join(shortTempDir(t), "docker.sock"), func(w http.ResponseWriter, r *http.Request) {
		config := &container.Config{}
		if strings.Contains(r.URL.Path, "/checked/") {
			config.Healthcheck = &container.HealthConfig{Test: []string{"CMD", "ping"}, Interval: 2 * time.Second, Timeout: time.Second, StartPeriod: time.Second, Retries: 4}
		}
		_ = json.NewEncoder(w).Encode(container.InspectResponse{Config: config})
	}))
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	for _, test := range []struct {
		overrides         cluster.Check
		patience, timeout time.Duration
	}{
		{cluster.Check{}, 9 * time.Second, time.Second},
		{cluster.Check{StartPeriod: time.Minute, Retries: 30}, 2 * time.Minute, time.Second},
		{cluster.Check{Interval: time.Second, Timeout: time.Minute}, 5 * time.Second, time.Minute},
	} {
		want := cluster.Check{Command: []string{"ping"}, Patience: test.patience, Timeout: test.timeout}
		if got, err := e.imageCheck(t.Context(), "checked", test.overrides); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("with %+v: got %+v, %v; want %+v", test.overrides, got, err, want)
		}
	}
	if _, err := e.imageCheck(t.Context(), "plain", cluster.Check{Retries: 1}); !errors.Is(err, errNoCheck) {
		t.Errorf("an image without a check: %v", err)
	}
}
