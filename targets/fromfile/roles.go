package fromfile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
)

// A role is what some nodes are and others are not.
type role struct {
	settings     description.Settings // which keys it had before it inherited
	lacksProgram bool                 // this machine lacks the program, so it runs in its image

	Name       string `json:"name" jsonschema:"name of the role, such as router"`
	Count      int    `json:"count,omitempty" jsonschema:"number of nodes with this role (default: all remaining nodes); if every role has one, their sum is the default number of nodes"`
	Serves     bool   `json:"serves,omitempty" jsonschema:"whether clients connect to these nodes; if no role sets it, clients connect to all nodes that are not dependencies"`
	Dependency bool   `json:"dependency,omitempty" jsonschema:"whether these nodes are not under test, so that by default they are only cut off, slowed, paused and restarted gracefully"`
	Ready      *step  `json:"ready,omitempty" jsonschema:"step that each of these nodes must pass before the nodes of the next role start (default for a dependency: it listens)"`
	Health     *step  `json:"health,omitempty" jsonschema:"repeatable step that one of these nodes passes while it is up (default: it listens or, if it never had a port, runs)"`
	Leader     *step  `json:"leader,omitempty" jsonschema:"step that asks one of these nodes whether it leads its role"`

	Maintenance     maintenance `json:"maintenance,omitzero" jsonschema:"maintenance steps of these nodes, to which those faults then go, even if they are dependencies"`
	Restart         word        `json:"restart,omitempty" jsonschema:"restart policy of these nodes: no, on-failure, on-failure:N or always; it allows exits while a service that they depend on is away"`
	StopSignal      word        `json:"stop-signal,omitempty" jsonschema:"signal that stops these nodes gracefully, such as SIGINT (default: the image's, or SIGTERM)"`
	StopGracePeriod duration    `json:"stop-grace-period,omitempty" jsonschema:"how long these nodes may take to stop before they are killed, at most 10m (default: 10s)"`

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

// validateRoles sets f.inherited and f.described, and checks the roles.
func (f *file) validateRoles() error {
	f.inherited = description.Each(f.Roles, f.inherit)
	f.described = (&system{file: f}).describeRoles()
	return explainProblem(f.described.Validate())
}

// inherit adds the file's keys to a role's.
func (f *file) inherit(r role) role {
	r.settings = description.Inherit(
		description.Program("program", &r.Program, f.Program),
		description.Program("go", &r.Go, f.Go),
		description.Program("image", &r.Image, f.Image),
		description.OfProgram("args", &r.Args, f.Args),
		description.OfProgram("build-flags", &r.BuildFlags, f.BuildFlags),
		description.OfProgram("files", &r.Files, f.Files),
		description.OfProgram("init", &r.Init, f.Init),
		description.OfProgram("data", &r.Data, f.Data),
		description.Merged("environment", &r.Environment, f.Environment),
		description.Common("port", &r.Port, f.Port),
	)
	return r
}

// eachRole returns the first error of check. It names the role if that has keys of its own.
func (f *file) eachRole(check func(role) error) error {
	for _, r := range f.inherited {
		if err := check(r); err != nil && r.settings.FirstOwn() != "" {
			return fmt.Errorf("roles: %s: %w", r.Name, err)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// firstOfRoles returns the first text that describe returns for a role, or "".
func (f *file) firstOfRoles(describe func(role) string) string {
	return cmp.Or(xslices.Map(f.inherited, describe)...)
}

// role returns the role with a name, or else the first, with what it inherits.
func (f *file) role(name string) role {
	return f.inherited[max(slices.IndexFunc(f.inherited, func(r role) bool { return r.Name == name }), 0)]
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
