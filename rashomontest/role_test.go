package rashomontest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func dialNothing(context.Context, string) (rashomontest.Client, error) {
	return nil, errors.ErrUnsupported
}

func TestRolesHaveOwnPrograms(t *testing.T) {
	target, err := rashomontest.System{Dial: dialNothing, Roles: []rashomontest.Role{
		{Name: "db", Nodes: 1, Command: "redis-server", Dependency: true},
		{Name: "api", Nodes: 3, Package: "./cmd/api", Args: func(n rashomontest.Node) []string { return []string{n.Role, n.PeersOf("db")[0].Name} }},
	}}.Target()
	if err != nil {
		t.Fatal(err)
	}
	if target.Name != "api" || target.Defaults.Nodes != 4 || !target.Roles[0].Dependency {
		t.Errorf("got the target %s with %d nodes and the roles %+v", target.Name, target.Defaults.Nodes, target.Roles)
	}
	all, err := programs.OfRoles(target, "process")
	if err != nil || all[0].Path != "redis-server" || all[0].Args != nil || all[1].Package != "./cmd/api" || !slices.Equal(all[1].Args, []string{"api", "n1"}) {
		t.Errorf("got the programs %+v and the error %v", all, err)
	}
}

func TestInvalidRoles(t *testing.T) {
	for want, system := range map[string]rashomontest.System{
		"role api: a System needs exactly one": {Roles: []rashomontest.Role{{Name: "db", Command: "a"}, {Name: "api"}}},
		"would apply to no node":               {Command: "a", Roles: []rashomontest.Role{{Name: "db", Command: "b"}}},
		"a Role needs a Name":                  {Command: "a", Roles: []rashomontest.Role{{Nodes: 1}}},
		"role db: System.Port applies only":    {Roles: []rashomontest.Role{{Name: "db", Command: "a", Port: 1}}},
	} {
		system.Dial = dialNothing
		if _, err := system.Target(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
