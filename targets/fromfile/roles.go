package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A role is what some nodes are and others are not.
type role struct {
	Name       string `json:"name" jsonschema:"name of the role, such as router"`
	Count      int    `json:"count,omitempty" jsonschema:"number of nodes with this role (default: all remaining nodes); if every role has one, their sum is the default number of nodes"`
	Serves     bool   `json:"serves,omitempty" jsonschema:"whether clients connect to these nodes; if no role sets it, clients connect to all nodes that are not dependencies"`
	Dependency bool   `json:"dependency,omitempty" jsonschema:"whether these nodes are not under test, so that by default they are only cut off, slowed, paused and restarted gracefully"`
	Ready      *step  `json:"ready,omitempty" jsonschema:"step that each of these nodes must pass before the nodes of the next role start (default for a dependency: it listens)"`
	Health     *step  `json:"health,omitempty" jsonschema:"repeatable step that one of these nodes passes while it is up (default: it listens or, if it never had a port, runs)"`
	Leader     *step  `json:"leader,omitempty" jsonschema:"step that asks one of these nodes whether it leads its role"`

	Program     []text          `json:"program,omitempty" jsonschema:"the role's own command"`
	Go          text            `json:"go,omitempty" jsonschema:"the role's own Go main package"`
	Image       text            `json:"image,omitempty" jsonschema:"the role's own container image"`
	Args        []text          `json:"args,omitempty" jsonschema:"the role's own arguments of a go package or an image"`
	BuildFlags  []text          `json:"build-flags,omitempty" jsonschema:"the role's own flags of go build"`
	Environment map[string]text `json:"environment,omitempty" jsonschema:"environment variables of these nodes, in addition to those of all nodes"`
	Files       map[string]text `json:"files,omitempty" jsonschema:"the role's own files to write before each start"`
	Init        initialization  `json:"init,omitzero" jsonschema:"what to do once for each of these nodes, before its first start"`
	Data        []text          `json:"data,omitempty" jsonschema:"the role's own container directories that disk faults affect"`
	Port        *int            `json:"port,omitempty" jsonschema:"main port of these nodes; each node then needs its own IP address"`
}

func (r role) namesProgram() bool { return len(r.Program) > 0 || !r.Go.isEmpty() || !r.Image.isEmpty() }

func (f *file) namesProgram() bool { return f.runsOnHost() || !f.Image.isEmpty() || f.Compose != "" }

// hasOwnKeys reports whether the role says anything about how its nodes run.
func (r role) hasOwnKeys() bool {
	return r.namesProgram() || r.Port != nil || len(r.Args)+len(r.BuildFlags)+len(r.Environment)+len(r.Files)+len(r.Init.texts())+len(r.Data) > 0
}

// splitRoles gives each role with keys of its own a copy of the file that has those.
func (f *file) splitRoles() error {
	f.byRole = map[string]*file{}
	for _, r := range f.Roles {
		switch {
		case r.Count < 0 || r.Count > harness.MaxNodes:
			return fmt.Errorf("roles: %s: count: %d is out of range (want 1 to %d)", r.Name, r.Count, harness.MaxNodes)
		case r.Dependency && r.Serves:
			return fmt.Errorf("roles: %s: a dependency cannot serve the clients; remove one of the two keys", r.Name)
		case !r.hasOwnKeys():
		case f.Compose != "":
			return fmt.Errorf("roles: %s: with compose, the Compose file says how nodes run; move the role's settings there", r.Name)
		default:
			f.byRole[r.Name] = f.withKeysOf(r)
		}
	}
	shared := len(f.Roles) == 0 || slices.ContainsFunc(f.Roles, func(r role) bool { return !r.namesProgram() })
	if !shared && (f.namesProgram() || len(f.Args)+len(f.BuildFlags)+len(f.Files)+len(f.Init.texts())+len(f.Data) > 0) {
		return errors.New("every role has its own program, so the file's program, go, image, args, build-flags, files, init and data would apply to no node; move them into a role")
	}
	return nil
}

// withKeysOf returns a copy of the file for a role. One with its own program inherits only the environment and the port.
func (f *file) withKeysOf(r role) *file {
	own := *f
	own.roleName, own.byRole, own.Port = r.Name, nil, cmp.Or(r.Port, f.Port)
	if r.namesProgram() {
		own.Program, own.Go, own.Image = r.Program, r.Go, r.Image
		own.Args, own.BuildFlags, own.Files, own.Init, own.Data = nil, nil, nil, initialization{}, nil
	}
	for to, given := range map[*[]text][]text{&own.Args: r.Args, &own.BuildFlags: r.BuildFlags, &own.Data: r.Data} {
		if given != nil {
			*to = given
		}
	}
	if r.Files != nil {
		own.Files = r.Files
	}
	if len(r.Init.texts()) > 0 {
		own.Init = r.Init
	}
	own.Environment = map[string]text{}
	maps.Copy(own.Environment, f.Environment)
	maps.Copy(own.Environment, r.Environment)
	return &own
}

// ofRole returns the file that says how the nodes of a role run.
func (f *file) ofRole(name string) *file { return cmp.Or(f.byRole[name], f) }

// ofRoles returns the different files that say how nodes run.
func (f *file) ofRoles() []*file {
	if len(f.byRole) == 0 {
		return []*file{f}
	}
	return xslices.Distinct(xslices.Map(f.Roles, func(r role) *file { return f.ofRole(r.Name) }))
}

// eachRole calls check for each of those files, and names the role in its error.
func (f *file) eachRole(check func(*file) error) error {
	for _, own := range f.ofRoles() {
		if err := check(own); err != nil && own.roleName != "" {
			return fmt.Errorf("roles: %s: %w", own.roleName, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// firstOfRoles returns the first text that describe returns for one of those files, or "".
func (f *file) firstOfRoles(describe func(*file) string) string {
	return cmp.Or(xslices.Map(f.ofRoles(), describe)...)
}

// impliedNodes returns the sum of the roles' counts, or 0 unless all have one.
func (f *file) impliedNodes() int {
	if slices.ContainsFunc(f.Roles, func(r role) bool { return r.Count <= 0 }) {
		return 0
	}
	return xslices.Sum(f.Roles, func(r role) int { return r.Count })
}

// roleOf returns the declaration of a node's role, which is zero if there are none.
func (f *file) roleOf(c cluster.Cluster, node cluster.Node) role {
	return xslices.Find(f.Roles, func(r role) bool { return r.Name == c.Role(node) })
}

// serves reports whether clients connect to the nodes of the role.
func (f *file) serves(r role) bool {
	return r.Serves || !r.Dependency && !slices.ContainsFunc(f.Roles, func(other role) bool { return other.Serves })
}

// serving are the nodes that clients ask.
func (f *file) serving(c cluster.Cluster) []cluster.Node {
	return xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return f.serves(f.roleOf(c, node)) })
}

// roles returns harness.Target.Roles.
func (s *system) roles() []harness.Role {
	return xslices.Map(s.Roles, func(r role) harness.Role {
		converted := harness.Role{Name: r.Name, Serves: r.Serves, Dependency: r.Dependency, Port: valueOf(r.Port)}
		if r.Count > 0 {
			converted.Count = func(int) int { return r.Count }
		}
		if r.Health != nil {
			converted.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
				return s.askAll(ctx, c, "health", r.Health, []cluster.Node{node})
			}
		}
		if r.Ready != nil {
			converted.Ready = func(ctx context.Context, c cluster.Cluster) error {
				return s.allAnswer(ctx, c, r.Ready, xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return c.Role(node) == r.Name }))
			}
		}
		return converted
	})
}

// Of returns those of the addresses that belong to the nodes of a role.
func (p place) Of(role string, addresses map[cluster.Node]string) (map[cluster.Node]string, error) {
	if !slices.Contains(slices.Collect(maps.Values(p.Roles)), role) {
		return nil, fmt.Errorf("no node has the role %q", role)
	}
	own := maps.Clone(addresses)
	maps.DeleteFunc(own, func(node cluster.Node, _ string) bool { return p.Roles[node] != role })
	return own, nil
}

// AddressOf returns the address at which this node reaches the first node of a role.
func (p place) AddressOf(role string) (string, error) {
	for _, node := range cluster.Names(len(p.Roles)) {
		if p.Roles[node] == role {
			return p.Peers[node], nil
		}
	}
	return "", fmt.Errorf("no node has the role %q", role)
}
