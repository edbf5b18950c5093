package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/description"
)

// A role is what some nodes are and others are not.
type role struct {
	ownKeys      bool // whether it had any before it inherited
	lacksProgram bool // this machine lacks the program, so it runs in its image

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

func (r role) namesProgram() bool { return len(r.Program) > 0 || !r.Go.isEmpty() || !r.Image.isEmpty() }

// hasOwnKeys reports whether the role says anything about how its nodes run.
func (r role) hasOwnKeys() bool {
	return r.namesProgram() || r.Port != nil || len(r.Args)+len(r.BuildFlags)+len(r.Environment)+len(r.Files)+len(r.Init.texts())+len(r.Data) > 0
}

func (f *file) namesProgram() bool { return f.inherit(role{}).namesProgram() || f.Compose != "" }

// validateRoles checks the roles, and sets f.inherited.
func (f *file) validateRoles() error {
	if err := validatePolicies(f.Restart, f.StopSignal, f.StopGracePeriod); err != nil {
		return err
	}
	for _, r := range f.Roles {
		if err := validatePolicies(r.Restart, r.StopSignal, r.StopGracePeriod); err != nil {
			return fmt.Errorf("roles: %s: %w", r.Name, err)
		}
		switch {
		case r.Count < 0 || r.Count > harness.MaxNodes:
			return fmt.Errorf("roles: %s: count: %d is out of range (want 1 to %d)", r.Name, r.Count, harness.MaxNodes)
		case r.Dependency && r.Serves:
			return fmt.Errorf("roles: %s: a dependency cannot serve the clients; remove one of the two keys", r.Name)
		case r.hasOwnKeys() && f.Compose != "":
			return fmt.Errorf("roles: %s: with compose, the Compose file says how nodes run; move the role's settings there", r.Name)
		}
	}
	shared := len(f.Roles) == 0 || slices.ContainsFunc(f.Roles, func(r role) bool { return !r.namesProgram() })
	if !shared && (f.namesProgram() || len(f.Args)+len(f.BuildFlags)+len(f.Files)+len(f.Init.texts())+len(f.Data) > 0) {
		return errors.New("every role has its own program, so the file's program, go, image, args, build-flags, files, init and data would apply to no node; move them into a role")
	}
	f.inherited = description.Each(f.Roles, f.inherit)
	return nil
}

// validatePolicies returns an error that begins with its key, so that it gets that key's line.
func validatePolicies(restart, signal word, grace duration) error {
	if err := runpolicy.Validate(string(restart), "", 0); err != nil {
		return fmt.Errorf("restart: %w", err)
	}
	if err := runpolicy.Validate("", string(signal), 0); err != nil {
		return fmt.Errorf("stop-signal: %w", err)
	}
	if err := runpolicy.Validate("", "", time.Duration(grace)); err != nil {
		return fmt.Errorf("stop-grace-period: %w", err)
	}
	return nil
}

// inherit adds the file's keys to a role's. Their environments merge.
func (f *file) inherit(r role) role {
	own, environment := r.namesProgram(), map[string]text{}
	r.ownKeys = r.hasOwnKeys()
	if !own {
		r.Program, r.Go, r.Image = f.Program, f.Go, f.Image
	}
	description.Inherit(&r.Args, f.Args, own)
	description.Inherit(&r.BuildFlags, f.BuildFlags, own)
	description.Inherit(&r.Files, f.Files, own)
	description.Inherit(&r.Init, f.Init, own)
	description.Inherit(&r.Data, f.Data, own)
	r.Restart, r.StopSignal, r.StopGracePeriod = cmp.Or(r.Restart, f.Restart), cmp.Or(r.StopSignal, f.StopSignal), cmp.Or(r.StopGracePeriod, f.StopGracePeriod)
	maps.Copy(environment, f.Environment)
	maps.Copy(environment, r.Environment)
	r.Environment, r.Port = environment, cmp.Or(r.Port, f.Port)
	return r
}

// eachRole returns the first error of check. It names the role if that has keys of its own.
func (f *file) eachRole(check func(role) error) error {
	for _, r := range f.inherited {
		if err := check(r); err != nil && r.ownKeys {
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

// describe translates a role that has inherited.
func (s *system) describe(r role) description.Role {
	d := description.Role{
		Role: harness.Role{Name: r.Name, Serves: r.Serves, Dependency: r.Dependency}, Nodes: r.Count,
		Package: !r.Go.isEmpty(), Image: !r.runsOnHost() && s.Compose == "", Service: s.Compose != "", Addresses: s.needsAddresses(r),
		Restart: string(r.Restart), StopSignal: string(r.StopSignal), StopGracePeriod: time.Duration(r.StopGracePeriod),
	}
	d.Example, _ = s.exampleProgram(r) // validate reports the error.
	d.Maintenance = s.maintenance(r.Maintenance)
	if r.Port != s.Port {
		d.Port = *r.Port
	}
	if r.Health != nil {
		d.Health = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return s.askAll(ctx, c, "health", r.Health, []cluster.Node{node})
		}
	}
	if r.Ready != nil {
		d.Answer = func(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
			return s.allAnswer(ctx, c, r.Ready, nodes)
		}
	}
	return d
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
