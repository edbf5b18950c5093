package compose_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/workloads"
)

const redisKeys = `nodes: ["db:6379"]
client:
  read: {redis: [GET, "{{.Key}}"]}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]}`

// Each server keeps its data only if the right process gets the signal.
func TestStopsInDocker(t *testing.T) {
	world := dockertest.Containers(t, "redis:7")
	stops, err := nemesis.Parse("stop", 0)
	if err != nil {
		t.Fatal(err)
	}
	for script, loses := range map[string]bool{
		"trap 'sleep 0.3; redis-cli SHUTDOWN SAVE; wait; exit 0' TERM; redis-server --save '' & wait": false,
		"redis-server --save '3600 1'; echo ended":                                                    true,
	} {
		target := mustCompose(t, redisKeys, fmt.Sprintf(`services: {db: {image: "redis:7", entrypoint: [sh, -c, %q]}}`, script))
		_, result, err := harness.Run(t.Context(), harness.Trial{
			Target: target, World: world, Workload: workloads.Register{}, Nemesis: stops,
			Nodes: 1, Rate: 40, Duration: 6 * time.Second, Seed: 1, Dir: t.TempDir(),
		})
		if err != nil {
			t.Fatal(err)
		}
		blamed := len(result.Violations) > 0 && strings.Contains(result.Violations[0].Sentence, "sh does not pass the stop signal on to redis-server")
		if passed := result.AsClaimed == checker.AsClaimed; passed == loses || blamed != loses {
			t.Errorf("%s: got %v and the violations %v", script, result.AsClaimed, result.Violations)
		}
	}
}
