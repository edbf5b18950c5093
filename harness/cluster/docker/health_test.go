package docker

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestImageCheck(t *testing.T) {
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
	for id, want := range map[string]cluster.Check{
		"checked": {Command: []string{"ping"}, Interval: 2 * time.Second, Timeout: time.Second, StartPeriod: time.Second, Retries: 4},
		"plain":   {},
	} {
		if got, err := e.imageCheck(t.Context(), id); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", id, got, err, want)
		}
	}
}
