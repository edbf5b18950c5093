package fromfile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// readCompose finds the services that are the nodes. All others are their companions.
func (f *file) readCompose() error {
	if len(f.Program)+len(f.Environment)+len(f.Files)+len(f.Ports) > 0 || !f.Image.isEmpty() {
		return errors.New("compose: cannot be combined with program, image, environment, files or ports; move those settings to the Compose file")
	}
	if len(f.Nodes) == 0 {
		return errors.New(`compose: missing key "nodes"; list the services to use as nodes, such as "nodes: [db1, db2, db3]"`)
	}
	from := f.Compose
	if !filepath.IsAbs(from) {
		from = filepath.Join(filepath.Dir(f.path), from)
	}
	guard := newComposeGuard()
	if err := guard.check(from); err != nil {
		return fmt.Errorf("compose: %w", err)
	}
	options, err := cli.NewProjectOptions([]string{from}, cli.WithName("rashomon"), cli.WithOsEnv, cli.WithDotEnv, cli.WithDefaultProfiles(),
		cli.WithResourceLoader(guard), cli.WithLoadOptions(guard.watchInterpolation))
	if err != nil {
		return fmt.Errorf("compose: %w", err)
	}
	project, err := options.LoadProject(context.Background())
	if err != nil {
		return errors.New("compose: " + strings.Replace(err.Error(), " false schema", " is not a valid Compose key", 1))
	}
	for i, name := range f.Nodes {
		service, ok := project.Services[name]
		if !ok {
			return fmt.Errorf("compose: nodes lists %q, but %s defines no such service", name, f.Compose)
		}
		if slices.Contains(f.Nodes[:i], name) {
			return fmt.Errorf("compose: nodes lists service %s twice", name)
		}
		if port := portOf(service); port == 0 || port != portOf(project.Services[f.Nodes[0]]) {
			return fmt.Errorf("compose: service %s must list the client port first under expose or ports, and all nodes must use the same port", name)
		}
	}
	if f.project, err = newProject(project, f.Nodes); err != nil {
		return fmt.Errorf("compose: %w", err)
	}
	return nil
}

// A project is what the compose file says.
type project struct {
	cluster.Services
	nodes map[cluster.Node]cluster.Program
	notes []string
}

func newProject(from *types.Project, nodes []string) (*project, error) {
	p := &project{nodes: map[cluster.Node]cluster.Program{}, Services: cluster.Services{
		Port: portOf(from.Services[nodes[0]]), Names: map[cluster.Node]string{},
		Companions: map[string]cluster.Program{}, Hosts: map[string]cluster.Host{}, Checks: map[string]cluster.Check{}, After: map[string]map[string]cluster.Stage{},
	}}
	called := map[string]string{} // by service: a node's name, or its own
	for name := range from.Services {
		called[name] = name
	}
	for i, node := range cluster.Names(len(nodes)) {
		called[nodes[i]], p.Names[node] = node, nodes[i]
	}
	for _, name := range slices.Sorted(maps.Keys(from.Services)) {
		service := from.Services[name]
		if node := p.Names[name]; node != "" && node != name {
			return nil, fmt.Errorf("service %s must be renamed: its name is taken by the node that runs service %s", name, node)
		}
		program, err := programOf(service, from)
		if err == nil {
			err = p.order(service, called)
		}
		if err != nil {
			return nil, fmt.Errorf("service %s %w", name, err)
		}
		if host := hostOf(service); !reflect.ValueOf(host).IsZero() {
			p.Hosts[called[name]] = host
		}
		if p.Names[called[name]] != "" {
			p.nodes[called[name]] = program
		} else {
			p.Companions[name] = program
		}
	}
	for name, after := range p.After {
		for other, stage := range after {
			if _, checked := p.Checks[other]; stage == cluster.Healthy && !checked {
				return nil, fmt.Errorf("%s waits for %s to be healthy, but %[2]s has no healthcheck; add one, or use the condition service_started", name, other)
			}
			if stage == cluster.Completed && p.Names[other] != "" {
				return nil, fmt.Errorf("%s waits for %s to complete, but %[2]s is a node and keeps running; use the condition service_started or service_healthy", name, other)
			}
		}
	}
	p.notes = notes(from)
	return p, nil
}

// order says when the service starts, and when it is healthy.
func (p *project) order(service types.ServiceConfig, called map[string]string) error {
	stages := map[string]cluster.Stage{types.ServiceConditionStarted: cluster.Started, types.ServiceConditionHealthy: cluster.Healthy, types.ServiceConditionCompletedSuccessfully: cluster.Completed}
	after := map[string]cluster.Stage{}
	for other, dependency := range service.DependsOn {
		if called[other] == "" { // it is not required
			continue
		}
		if after[called[other]] = stages[dependency.Condition]; after[called[other]] == "" {
			return fmt.Errorf("depends on %s with the unknown condition %q", other, dependency.Condition)
		}
	}
	if len(after) > 0 {
		p.After[called[service.Name]] = after
	}
	check := service.HealthCheck
	if check == nil || check.Disable || len(check.Test) == 0 || check.Test[0] == "NONE" {
		return nil
	}
	command := check.Test[1:]
	if check.Test[0] == "CMD-SHELL" {
		command = slices.Concat([]string{"/bin/sh", "-c"}, command)
	}
	// Compose's own defaults, for 0 too.
	interval, start, retries := 30*time.Second, time.Duration(0), uint64(3)
	if check.Interval != nil && *check.Interval > 0 {
		interval = time.Duration(*check.Interval)
	}
	if check.StartPeriod != nil {
		start = time.Duration(*check.StartPeriod)
	}
	if check.Retries != nil && *check.Retries > 0 {
		retries = *check.Retries
	}
	p.Checks[called[service.Name]] = cluster.Check{Command: command, Patience: start + interval*time.Duration(retries)}
	return nil
}

// portOf is the first one that the service names; 0 if there is none.
func portOf(service types.ServiceConfig) (port int) {
	if len(service.Expose) > 0 {
		fmt.Sscan(service.Expose[0], &port)
	} else if len(service.Ports) > 0 {
		port = int(service.Ports[0].Target)
	}
	return port
}

// service is how the node at a place is run.
func (f *file) service(at cluster.Place, _ map[string]string) (cluster.Program, error) {
	if err := f.fits(at.World); err != nil {
		return cluster.Program{}, err
	}
	program, ok := f.project.nodes[at.Node]
	if !ok || len(at.Peers) != len(f.project.nodes) {
		return program, fmt.Errorf("the target file lists %d nodes; run with --nodes %[1]d", len(f.project.nodes))
	}
	_, memory := program.Container.Settings.Tmpfs[at.Data]
	if memory || f.project.isShared(program.Container.Volumes[at.Data]) {
		return program, fmt.Errorf("compose: service %s mounts a tmpfs or a shared volume at %s, which is reserved for the node's data directory; use another path", f.project.Names[at.Node], at.Data)
	}
	program.Container.Volumes = maps.Clone(program.Container.Volumes)
	delete(program.Container.Volumes, at.Data)
	return program, nil
}

// isShared reports whether several services have the volume.
func (p *project) isShared(volume string) bool {
	users := 0
	for _, programs := range []map[string]cluster.Program{p.nodes, p.Companions} {
		for _, program := range programs {
			if slices.Contains(slices.Collect(maps.Values(program.Container.Volumes)), volume) {
				users++
			}
		}
	}
	return users > 1
}
