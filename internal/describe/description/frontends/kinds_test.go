package frontends

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func targetOf(t *testing.T, s system) harness.Target {
	t.Helper()
	s.Dial = dialNothing
	target, err := s.Target()
	if err != nil {
		t.Fatal(err)
	}
	return target
}

func TestKindsCallNoFunctionOfTheUser(t *testing.T) {
	args := func(rashomontest.Node) []string {
		t.Error("Args was called")
		return nil
	}
	main := func(rashomontest.Node) error { return nil }
	db := rashomontest.Role{Name: "db", Nodes: 5, Command: "a", Args: args}
	for name, c := range map[string]struct {
		system system
		want   worldrules.Target
	}{
		"command":         {system{Command: "a", Args: args}, worldrules.Target{Separate: true}},
		"image":           {system{Image: "a", Args: args}, worldrules.Target{Separate: true, ImageOnly: true, Containable: true}},
		"package":         {system{Package: "./a", Args: args}, worldrules.Target{Package: true, Containable: true}},
		"main":            {system{Main: main}, worldrules.Target{Main: true}},
		"a later main":    {system{Roles: roles{db, {Name: "api", Main: main}}}, worldrules.Target{Separate: true, Main: true}},
		"a later package": {system{Roles: roles{db, {Name: "api", Package: "./a"}}}, worldrules.Target{Package: true}},
	} {
		if got := programs.Kinds(targetOf(t, c.system)); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestKindsFollowAReplacedProgram(t *testing.T) {
	built := targetOf(t, system{Package: "./a", Args: words("x")})
	for name, program := range map[string]func(cluster.Place) cluster.Program{
		"written by hand":   func(cluster.Place) cluster.Program { return cluster.Program{Path: "a"} },
		"of another system": targetOf(t, system{Command: "a"}).Program,
		"a wrapper": func(place cluster.Place) cluster.Program {
			p := built.Program(place)
			p.Package, p.Path = "", "a"
			return p
		},
		"a wrapper that needs the arguments": func(place cluster.Place) cluster.Program {
			return cluster.Program{Path: built.Program(place).Args[0]}
		},
	} {
		changed := built
		changed.Program = program
		if got := programs.Kinds(changed); got != (worldrules.Target{Separate: true}) {
			t.Errorf("%s: got %+v, want an executable", name, got)
		}
	}
	if !programs.UsesPackages(built) {
		t.Error("the original has changed")
	}
}
