package frontends

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/compose"
)

func TestServicesBecomeNodes(t *testing.T) {
	t.Chdir(t.TempDir())
	const file = "services: {db: {image: redis:7}, api: {image: api, command: [serve]}, job: {image: job}}"
	if err := os.WriteFile("compose.yaml", []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	system := rashomontest.System{
		Compose: compose.File("compose.yaml", "db:6379", "api:8080"),
		Roles:   []rashomontest.Role{{Name: "db", Nodes: 1, Dependency: true}, {Name: "api"}},
		Dial:    func(context.Context, string) (rashomontest.Client, error) { return nil, errors.ErrUnsupported },
	}
	target, err := system.Target()
	if err != nil {
		t.Fatal(err)
	}
	all, err := programs.OfRoles(target, "docker")
	if err != nil || all[0].Container.Image != "redis:7" || !slices.Equal(all[1].Args, []string{"serve"}) {
		t.Errorf("got the programs %+v and the error %v", all, err)
	}
	if s := target.Services; target.World.Name() != "docker" || target.Defaults.Nodes != 2 || s.Hosts["n2"].Ports[""] != 8080 || len(s.Companions) != 1 {
		t.Errorf("got %d nodes in the %s world, and the services %+v", target.Defaults.Nodes, target.World.Name(), s)
	}

	system.Compose = compose.File("compose.yaml", "cache:1")
	if _, err := system.Target(); err == nil || !strings.Contains(err.Error(), "no such service") {
		t.Errorf("got %v for an unknown service", err)
	}
}
