package description

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// A namedWorld has only a name.
type namedWorld struct {
	cluster.World
	name string
}

func (w namedWorld) Name() string { return w.name }

func TestChooseWorld(t *testing.T) {
	defer func(host worldrules.Platform) { worldrules.Host = host }(worldrules.Host)
	worldrules.Host = worldrules.Platform{OS: "linux", Arch: "amd64"}
	world := func(name string) cluster.World { return namedWorld{name: name} }
	all := []cluster.World{nil, world("sim"), world("process"), world("netns"), world("docker")}
	containers := func() cluster.World { return world("testcontainers") }
	for name, c := range map[string]struct {
		role         Role
		worlds       Worlds
		want, reason string
	}{
		"executable":      {Role{}, Worlds{Defaults: all}, "process", ""},
		"left to a trial": {Role{}, Worlds{Defaults: all[:2]}, "", ""},
		"image":           {Role{Image: true}, Worlds{Defaults: all}, "docker", ""},
		"addresses":       {Role{Addresses: "a port"}, Worlds{Defaults: all}, "netns", "a port"},
		"obstacle":        {Role{Package: true}, Worlds{Defaults: all, Obstacle: "a command", SimulationReason: "Go"}, "process", "a command"},
		"needs Docker":    {Role{}, Worlds{Docker: world("docker"), DockerReason: "drivers"}, "docker", "drivers"},
		"named":           {Role{Image: true}, Worlds{Named: world("sim"), NamedReason: "named", DockerReason: "drivers"}, "sim", "named"},
		"testcontainers":  {Role{Containers: containers}, Worlds{Defaults: all}, "testcontainers", ""},
	} {
		chosen, reason := System{Roles: []Role{c.role}, Worlds: c.worlds}.chooseWorld()
		got := ""
		if chosen != nil {
			got = chosen.Name()
		}
		if got != c.want || reason != c.reason {
			t.Errorf("%s: got %q because of %q, want %q because of %q", name, got, reason, c.want, c.reason)
		}
	}
}
