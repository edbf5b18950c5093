package description

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A launch stands for the fields of a front end.
type launch struct {
	command, image string
	args           []string
	env            map[string]string
	port           int
}

func (system launch) inheritedBy(r *launch) Settings {
	return Inherit(
		Program("command", &r.command, system.command),
		Program("image", &r.image, system.image),
		OfProgram("args", &r.args, system.args),
		Merged("env", &r.env, system.env),
		Common("port", &r.port, system.port),
	)
}

func TestInherit(t *testing.T) {
	system := launch{command: "a", args: []string{"x"}, env: map[string]string{"A": "1", "B": "1"}, port: 1}
	for name, c := range map[string]struct {
		role launch
		want string
	}{
		"everything":           {launch{}, "{a  [x] map[A:1 B:1] 1}"},
		"own settings":         {launch{args: []string{"y"}, env: map[string]string{"B": "2"}, port: 2}, "{a  [y] map[A:1 B:2] 2}"},
		"an empty list stays":  {launch{args: []string{}}, "{a  [] map[A:1 B:1] 1}"},
		"another kind of node": {launch{image: "b"}, "{ b [] map[A:1 B:1] 1}"},
	} {
		system.inheritedBy(&c.role)
		if got := fmt.Sprint(c.role); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	if system.env["B"] != "1" {
		t.Errorf("a role changed the system's environment to %v", system.env)
	}
}

func TestValidate(t *testing.T) {
	settings := func(system, role launch) Settings { return system.inheritedBy(&role) }
	shared := settings(launch{command: "a"}, launch{})
	db := func(r Role) []Role {
		r.Name = "db"
		if r.Settings == nil {
			r.Settings = shared
		}
		return []Role{r}
	}
	own := launch{command: "b"}
	for name, c := range map[string]struct {
		system System
		want   string // the role, the setting and the start of the error
	}{
		"valid":          {System{Roles: db(Role{Nodes: 1, Port: new(65535)})}, ""},
		"no program":     {System{Roles: db(Role{Settings: settings(launch{}, launch{})})}, "db//the nodes have no program"},
		"service":        {System{Compose: true, Roles: db(Role{Settings: settings(launch{}, launch{})})}, ""},
		"service's port": {System{Compose: true, Roles: db(Role{Settings: settings(launch{}, launch{port: 1})})}, "db/port/the Compose file"},
		"unused":         {System{Roles: db(Role{Settings: settings(launch{args: []string{"x"}}, own)})}, "/args/every role"},
		"unused, empty":  {System{Roles: db(Role{Settings: settings(launch{args: []string{}}, own)})}, ""},
		"common":         {System{Roles: db(Role{Settings: settings(launch{port: 1}, own)})}, ""},
		"negative count": {System{Roles: db(Role{Nodes: -1})}, "db/count/-1 is out of range"},
		"large count":    {System{Roles: db(Role{Nodes: 65})}, "db/count/65 is out of range"},
		"serving":        {System{Roles: db(Role{Serves: true, Dependency: true})}, "db//a dependency cannot serve"},
		"role's port":    {System{Roles: db(Role{Port: new(0)})}, "db/port/0 is out of range"},
		"system's port":  {System{Port: new(65536), Roles: db(Role{Port: new(65536)})}, "/port/65536 is out of range"},
		"role's signal":  {System{Roles: db(Role{Policy: Policy{StopSignal: "HALT"}})}, "db/signal/invalid stop signal"},
		"system's rule":  {System{Policy: Policy{Restart: "often"}, Roles: db(Role{})}, "/restart/invalid restart policy"},
	} {
		c.system.Dialect.Names = Names{Nodes: "count", Port: "port", Restart: "restart", StopSignal: "signal"}
		got := ""
		if p := c.system.Validate(); p != nil {
			got = fmt.Sprintf("%s/%s/%v", p.Role, p.Setting, p.Err)
		}
		if !strings.HasPrefix(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPolicyComesFromRoleThenSystemThenProgram(t *testing.T) {
	s := System{Policy: Policy{Restart: "always", StopSignal: "INT"}, Roles: []Role{{Name: "db", Policy: Policy{Restart: "no"}}}}
	program := s.complete(func(cluster.Place) cluster.Program {
		return cluster.Program{Restart: "on-failure", StopSignal: "QUIT", StopGracePeriod: time.Minute}
	})
	p := program(cluster.Place{Node: "n1", Roles: map[cluster.Node]string{"n1": "db"}})
	if got := (Policy{p.Restart, p.StopSignal, p.StopGracePeriod}); got != (Policy{"no", "INT", time.Minute}) {
		t.Errorf("got %v", got)
	}
}
