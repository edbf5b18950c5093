// Package compose turns a Compose file into the nodes and auxiliary services of a cluster, and proposes
// a target file for one. It is the only package that imports compose-go.
package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

// Config is what a target file says about its Compose file.
type Config struct {
	Dir   string   // the target file's directory
	File  string   // absolute, or relative to Dir
	Nodes []string // each SERVICE or SERVICE:CLIENT_PORT
	Ports []string // the extra ports, each NAME or NAME:NUMBER
	Data  []string // the directories that disk faults affect

	// Serves reports whether clients connect to the node at an index of Nodes. If it is nil, the caller decides that from
	// the result, in which a node's unlisted main port is cluster.ExposedPort and its unlisted extra ports are 0.
	Serves func(index int) bool
	// ClientsFollow means that clients connect to any address that a node advertises.
	ClientsFollow bool

	// Choices are the chosen options and the default settings.
	Choices Choices
	// Expand fills in a template.
	Expand func(source string, from Choices) (string, error)
	// CheckText returns an error if a text looks like a misspelled template.
	CheckText func(text string) error
}

// Read reads the Compose file. The services that are not nodes become their companions.
func Read(c Config) (*Project, error) {
	path := paths.Resolve(c.Dir, c.File)
	named, _ := cutPorts(c.Nodes)
	from, err := load(path, named)
	if err != nil {
		return nil, err
	}
	written, err := c.expandServices(from)
	if err != nil {
		return nil, err
	}
	p := newProject(from, c)
	for replica, service := range p.replicaOf {
		written[replica] = written[service]
	}
	p.written, p.expand = written, c.Expand
	p.Notes = append(p.Notes, overrideNote(path)...)
	switch len(p.problems) {
	case 0:
		return p, nil
	case 1:
		return nil, errors.New(p.problems[0])
	default:
		return nil, fmt.Errorf("%d problems:\n  %s", len(p.problems), strings.Join(p.problems, "\n  "))
	}
}

// overrideNote returns a note if a plain "docker compose" would merge another file into this one.
func overrideNote(path string) []string {
	if !slices.Contains(cli.DefaultFileNames, filepath.Base(path)) {
		return nil
	}
	for _, name := range cli.DefaultOverrideFileNames {
		if _, err := os.Stat(filepath.Join(filepath.Dir(path), name)); err == nil {
			return []string{fmt.Sprintf("compose: %s is not read; to apply it, use a Compose file with \"include: [{path: [%s, %[1]s]}]\"", name, filepath.Base(path))}
		}
	}
	return nil
}

// A Project is what the compose file says.
type Project struct {
	cluster.Services
	Notes []string // on what a trial ignores

	nodes    map[cluster.Node]cluster.Program
	problems []string // why it cannot run

	from    *types.Project
	written types.Services    // before their templates were filled in
	called  map[string]string // by service: a node's name, or its own
	expand  func(string, Choices) (string, error)

	replicaOf map[string]string // the service that each added one is a copy of
}

func newProject(from *types.Project, c Config) *Project {
	p := &Project{from: from, called: map[string]string{}, nodes: map[cluster.Node]cluster.Program{}, Services: cluster.Services{
		Names: map[cluster.Node]string{}, Companions: map[string]cluster.Program{}, Hosts: map[string]cluster.Host{}, Checks: map[string]cluster.Check{},
		After: map[string]map[string]cluster.Stage{}, Restarts: map[string]int{}, Builds: map[string]cluster.Build{}, Optional: map[string]bool{},
	}}
	var clientPorts []string
	c.Nodes, clientPorts = cutPorts(c.Nodes)
	c.Nodes = p.addReplicas(c.Nodes)
	p.nameNodes(c)
	for _, name := range p.from.ServiceNames() {
		p.addService(p.from.Services[name])
	}
	p.addLinks()
	p.addQualifiedNames()
	p.checkOrder()
	p.markOptional()
	p.addPorts(c, clientPorts)
	p.addAddresses()
	p.shareDirectories(c.Data)
	p.Notes = append(notes(p.from), p.Notes...)
	return p
}

func (p *Project) problem(format string, args ...any) {
	p.problems = append(p.problems, fmt.Sprintf(format, args...))
}

func (p *Project) note(format string, args ...any) {
	if note := "compose: " + fmt.Sprintf(format, args...); !slices.Contains(p.Notes, note) {
		p.Notes = append(p.Notes, note)
	}
}

func (p *Project) isNode(service string) bool { return p.Names[p.called[service]] == service }

func (p *Project) program(service string) cluster.Program {
	if p.isNode(service) {
		return p.nodes[p.called[service]]
	}
	return p.Companions[service]
}

func (p *Project) changeHost(service string, change func(*cluster.Host)) {
	host := p.Hosts[p.called[service]]
	change(&host)
	if !reflect.ValueOf(host).IsZero() {
		p.Hosts[p.called[service]] = host
	}
}

func (p *Project) nameNodes(c Config) {
	for name := range p.from.Services {
		p.called[name] = name
	}
	for i, node := range cluster.Names(len(c.Nodes)) {
		switch name := c.Nodes[i]; {
		case p.called[name] == "":
			p.problem("nodes lists %q, but %s defines no such service", name, c.File)
		case slices.Contains(c.Nodes[:i], name):
			p.problem("nodes lists service %s twice, but it has one container; set its deploy.replicas", name)
		default:
			p.called[name], p.Names[node] = node, name
		}
	}
}

func (p *Project) addService(service types.ServiceConfig) {
	name := p.called[service.Name]
	if node := p.Names[service.Name]; node != "" && node != service.Name {
		p.problem("service %s must be renamed: its name is taken by the node that runs service %s", service.Name, node)
	}
	program, problems := programOf(service, p.from)
	problems = append(problems, p.addBuild(service, &program.Container), p.order(service, p.called))
	for _, err := range problems {
		if err != nil {
			p.problem("service %s %v", service.Name, err)
		}
	}
	p.changeHost(service.Name, func(host *cluster.Host) { *host = hostOf(service, p.from) })
	if p.isNode(service.Name) {
		p.nodes[name] = p.withPolicies(program, service)
	} else {
		program.Restart = restartOf(service)
		p.Companions[name] = program
		if slices.ContainsFunc(service.Ports, func(port types.ServicePortConfig) bool { return port.Published != "" }) {
			p.note("ignored in %s: ports: only the ports of nodes are published", service.Name)
		}
	}
	if policy, _ := runpolicy.ParseRestart(restartOf(service)); policy.Limit > 0 { // It is always valid.
		p.Restarts[name] = min(policy.Limit, math.MaxInt32)
	}
}

// checkOrder reports dependencies that can never be met.
func (p *Project) checkOrder() {
	for _, name := range p.from.ServiceNames() {
		after := p.from.Services[name].DependsOn
		for _, other := range slices.Sorted(maps.Keys(after)) {
			_, checked := p.Checks[p.called[other]]
			switch stage, check := p.After[p.called[name]][p.called[other]], p.from.Services[other].HealthCheck; {
			case stage == cluster.Healthy && !checked && check != nil && (check.Disable || len(check.Test) > 0):
				p.problem("service %s waits for %s to be healthy, but its healthcheck is disabled; use the condition service_started", name, other)
			case stage == cluster.Healthy && !checked:
				p.Checks[p.called[other]] = cluster.Check{} // the image's
			case stage == cluster.Completed && p.isNode(other):
				p.problem("service %s waits for %s to complete, but %[2]s is a node and keeps running; use the condition service_started or service_healthy", name, other)
			}
		}
	}
}

// markOptional finds the services on which others depend only with "required: false".
func (p *Project) markOptional() {
	required := map[string]bool{}
	for _, service := range p.from.Services {
		for other, dependency := range service.DependsOn {
			required[other] = required[other] || dependency.Required
		}
	}
	for service, isRequired := range required {
		if name := p.called[service]; name != "" && !isRequired {
			p.Optional[name] = true
		}
	}
}

// order says when the service starts, and when it is healthy.
func (p *Project) order(service types.ServiceConfig, called map[string]string) error {
	stages := map[string]cluster.Stage{types.ServiceConditionStarted: cluster.Started, types.ServiceConditionHealthy: cluster.Healthy, types.ServiceConditionCompletedSuccessfully: cluster.Completed}
	after := map[string]cluster.Stage{}
	for other, dependency := range service.DependsOn {
		if called[other] == "" { // it is not required
			continue
		}
		after[called[other]] = stages[dependency.Condition]
		if after[called[other]] == "" {
			return fmt.Errorf("depends on %s with the unknown condition %q", other, dependency.Condition)
		}
	}
	if len(after) > 0 {
		p.After[called[service.Name]] = after
	}
	check := service.HealthCheck
	if check == nil || check.Disable || len(check.Test) > 0 && check.Test[0] == "NONE" {
		return nil
	}
	// Compose's own defaults, for 0 too.
	interval := cmp.Or(max(time.Duration(valueOf(check.Interval)), 0), 30*time.Second)
	retries := cmp.Or(valueOf(check.Retries), 3)
	start := time.Duration(valueOf(check.StartPeriod))
	result := cluster.Check{Patience: start + interval*time.Duration(retries), Timeout: time.Duration(valueOf(check.Timeout))}
	switch {
	case len(check.Test) == 0: // The image has the command, and any timing that the service leaves out.
		result.StartPeriod, result.Interval, result.Retries = start, time.Duration(valueOf(check.Interval)), int(min(valueOf(check.Retries), math.MaxInt32))
	case check.Test[0] == "CMD-SHELL":
		result.Command = slices.Concat([]string{"/bin/sh", "-c"}, check.Test[1:])
	default:
		result.Command = check.Test[1:]
	}
	if len(result.Command) > 0 {
		result.StartPeriod, result.Interval, result.Retries = start, interval, int(min(retries, math.MaxInt32))
	}
	p.Checks[called[service.Name]] = result
	return nil
}

// Node returns the program of the node at a place, with the given options and the place's settings.
func (p *Project) Node(at cluster.Place, options map[string]string) (cluster.Program, error) {
	program, ok := p.nodes[at.Node]
	if !ok || len(at.Peers) != len(p.nodes) {
		return program, fmt.Errorf("the target file lists %d nodes; run with --nodes %[1]d", len(p.nodes))
	}
	service, err := filler{p.expand, Choices{options, at.Settings}}.fillService(p.written[p.Names[at.Node]])
	if err != nil {
		return program, fmt.Errorf("compose: service %s: %w", service.Name, err)
	}
	setCommand(&program, service)
	if service.Build == nil {
		program.Container.Image = service.Image
	}
	if _, memory := program.Container.Settings.Tmpfs[at.Data]; memory {
		return program, fmt.Errorf("compose: service %s mounts a tmpfs at %s, which is reserved for the node's data directory; use another path", p.Names[at.Node], at.Data)
	}
	if !p.isShared(program.Container.Volumes[at.Data]) { // The node's own volume takes its place.
		program.Container.Volumes = maps.Clone(program.Container.Volumes)
		delete(program.Container.Volumes, at.Data)
	}
	return program, nil
}

// isShared reports whether several services have the volume.
func (p *Project) isShared(volume string) bool {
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
