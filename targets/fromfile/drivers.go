package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/antithesis"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/targets/images"
)

// A driverSection describes the programs with which a team already tests its system.
type driverSection struct {
	Load       *loadDriver  `json:"load,omitempty" jsonschema:"command that is repeated during the faults"`
	Check      *checkDriver `json:"check,omitempty" jsonschema:"command that runs once, after recovery; its failure is a violation"`
	Image      string       `json:"image,omitempty" jsonschema:"container image in which the commands run; it needs sleep (default: they run on this machine)"`
	Service    string       `json:"service,omitempty" jsonschema:"Compose service in which the commands run; it must keep running, and cannot be a node"`
	Antithesis bool         `json:"antithesis,omitempty" jsonschema:"whether to run the Antithesis test commands or entry points of the containers, in place of load and check"`
	Role       string       `json:"role,omitempty" jsonschema:"role, a dependency, whose nodes run the workload of an Antithesis suite; faults hit only their links"`
	Timeout    duration     `json:"timeout,omitempty" jsonschema:"time limit of each run that has none of its own (default: 1m for a load, 2m for a check, 5m for an Antithesis command)"`
}

type loadDriver struct {
	Run          []text   `json:"run" jsonschema:"the command, as a list; the executable's path may be relative to this file"`
	Timeout      duration `json:"timeout,omitempty" jsonschema:"time limit of one run"`
	ChecksItself bool     `json:"checks-itself,omitempty" jsonschema:"whether a failure is a violation even during the faults (default: its outcome is unknown)"`
	Parallel     int      `json:"parallel,omitempty" jsonschema:"how many runs there may be at a time (default: 1)"`
	History      string   `json:"history,omitempty" jsonschema:"file in the working directory to which the load writes a history that the check command reads; the load then runs only once"`
	Model        string   `json:"model,omitempty" jsonschema:"model of that history, such as register (default: as for the check command)"`
}

type checkDriver struct {
	Run     []text   `json:"run" jsonschema:"the command, as a list; the executable's path may be relative to this file"`
	Timeout duration `json:"timeout,omitempty" jsonschema:"time limit of the run"`
}

const (
	// driversContainer is the name of the container of drivers that have an image.
	driversContainer = "driver"
	// In a container, drivers work in containedDir, and find the executables from beside the target file in containedBin.
	containedDir, containedBin = "/rashomon-drivers/work", "/rashomon-drivers/bin"
)

func (f *file) hasClient() bool {
	return len(f.Client.program)+len(f.Client.steps) > 0 || f.Database != nil
}

// isObserved reports whether the nodes can be checked without requests.
func (f *file) isObserved() bool {
	return f.described.HasLeader() || f.Probe != nil || len(f.Logs.Patterns)+len(f.Logs.Sometimes) > 0
}

// container returns the name of the container in which the load and the check run, or "".
func (d *driverSection) container() string {
	if d.Image != "" {
		return driversContainer
	}
	return d.Service
}

// commands returns the load's and the check's command, by key.
func (d *driverSection) commands() map[string][]text {
	all := map[string][]text{}
	if d.Load != nil {
		all["load"] = d.Load.Run
	}
	if d.Check != nil {
		all["check"] = d.Check.Run
	}
	return all
}

func (f *file) validateDrivers() error {
	if f.Drivers == nil {
		return nil
	}
	if err := cmp.Or(f.validateDriverPlace(), f.validateDriverCommands()); err != nil {
		return fmt.Errorf("drivers: %w", err)
	}
	return nil
}

func (f *file) validateDriverPlace() error {
	d := f.Drivers
	switch {
	case d.Antithesis && (len(d.commands()) > 0 || d.container() != ""):
		return errors.New("antithesis cannot be combined with load, check, image or service")
	case d.Role != "" && !d.Antithesis:
		return errors.New("role: this key requires antithesis")
	case d.Role != "" && !slices.ContainsFunc(f.Roles, func(r role) bool { return r.Name == d.Role && r.Dependency }):
		return fmt.Errorf(`role: %q is not a role with "dependency: true"`, d.Role)
	case d.Image != "" && d.Service != "":
		return errors.New("image cannot be combined with service")
	case d.Service != "" && f.project == nil:
		return errors.New("service: this key names a Compose service, and requires compose")
	case f.project == nil && (d.Antithesis || d.Image != "") && slices.ContainsFunc(f.inherited, func(r role) bool { return r.Image.isEmpty() && r.Go.isEmpty() }):
		return errors.New("drivers can run in a container only if the nodes do; add image or compose")
	case f.project == nil:
		return nil
	}
	if _, exists := f.project.Services.Companions[d.container()]; d.Service != "" && !exists {
		return fmt.Errorf("service: %q is not a service of the Compose file, or is among the nodes", d.Service)
	} else if d.Image != "" && exists {
		return fmt.Errorf("image: the Compose file already has a service named %s; name it under service", driversContainer)
	}
	return nil
}

func (f *file) validateDriverCommands() error {
	d := f.Drivers
	if d.Antithesis {
		return nil
	}
	example := driverFields{question: f.exampleQuestion()}
	example.Addresses = map[cluster.Node]string{example.Node: example.Address}
	for _, key := range []string{"load", "check"} {
		command, given := d.commands()[key]
		words, err := fillArguments(command, example)
		if err != nil {
			return err
		} else if given && len(words) == 0 {
			return fmt.Errorf(`%s: missing key "run"; add a command such as [./%[1]s.sh, "{{.Address}}"]`, key)
		}
	}
	if len(d.commands()) == 0 {
		return errors.New("add a load, a check or antithesis")
	}
	if load := d.Load; load != nil {
		if load.History != "" && !filepath.IsLocal(load.History) {
			return fmt.Errorf("load: history: %q is not within the working directory", load.History)
		}
		if _, known := checker.Named(load.Model); load.Model != "" && !known {
			return fmt.Errorf("load: model: unknown model %q", load.Model)
		}
	}
	return (&system{file: f}).driverPair().Validate(f.hasClient())
}

// driverPair converts the load and the check.
func (s *system) driverPair() (pair drivers.Pair) {
	d := s.Drivers
	driver := func(name string, command []text, own duration, usual time.Duration) *drivers.Driver {
		timeout := cmp.Or(time.Duration(own), time.Duration(d.Timeout), usual)
		return &drivers.Driver{Name: name, Run: s.driverCommand(command), Timeout: timeout, Contained: d.container() != ""}
	}
	if load := d.Load; load != nil {
		pair.Load, pair.Parallel = driver("load", load.Run, load.Timeout, drivers.DefaultTimeout), load.Parallel
		pair.Load.Checks, pair.Load.MustEnd, pair.Load.Model = load.ChecksItself, load.ChecksItself, load.Model
		if load.History != "" {
			pair.Load.History = s.driverFile(load.History)
		}
	}
	if check := d.Check; check != nil {
		pair.Check = driver("check", check.Run, check.Timeout, drivers.CheckTimeout)
		pair.Check.Checks = true
	}
	return pair
}

// withDrivers completes a target whose Services and Ready have been set.
func (s *system) withDrivers(target harness.Target) (harness.Target, error) {
	d := s.Drivers
	if d == nil {
		return target, nil
	}
	target.Services.Commands = d.Antithesis || d.container() != ""
	if d.Antithesis {
		suite := antithesis.Suite{Services: target.Services, Role: d.Role, Timeout: cmp.Or(time.Duration(d.Timeout), antithesis.DefaultTimeout)}
		target.Drivers = suite.Plan
		for i, r := range target.Roles {
			target.Roles[i].Driver = d.Role != "" && r.Name == d.Role
		}
		target.Ready = afterSetup(suite, target.Ready, s.hasClient() || s.Ready != inquiry{})
		return target, nil
	}
	target.Drivers = s.driverPair().Plan
	if d.container() == "" {
		return target, nil
	}
	companions := map[string]cluster.Program{}
	maps.Copy(companions, target.Services.Companions)
	program, err := s.withDriverFiles(companions[d.container()])
	if d.Image != "" {
		program.Path, program.Args = "sleep", []string{"infinity"}
		program.Container.Image, program.Container.Equivalent, program.Container.Only = d.Image, images.Equivalent(d.Image), true
	}
	companions[d.container()], target.Services.Companions = program, companions
	return target, err
}

// afterSetup returns a readiness check that waits for a suite's signal, and then for ready if that applies.
func afterSetup(suite antithesis.Suite, ready func(context.Context, cluster.Cluster) error, applies bool) func(context.Context, cluster.Cluster) error {
	return func(ctx context.Context, c cluster.Cluster) error {
		if err := suite.Ready(ctx, c); err != nil || !applies {
			return err
		}
		return ready(ctx, c)
	}
}

// withDriverFiles gives a container the drivers' working directory, and those of their executables that are beside the target file.
func (s *system) withDriverFiles(program cluster.Program) (cluster.Program, error) {
	files := map[string][]byte{containedDir + "/": nil}
	maps.Copy(files, program.Container.Files)
	for key, command := range s.Drivers.commands() {
		name := command[0].source
		if !isBesideFile(name) {
			continue
		}
		content, err := os.ReadFile(filepath.Join(filepath.Dir(s.path), name))
		if err != nil {
			return program, inFile(s.path, fmt.Errorf("drivers: %s: %w", key, err))
		}
		files[path.Join(containedBin, name)] = content
	}
	program.Container.Files = files
	return program, nil
}

// isBesideFile reports whether an executable's path is relative to the target file.
func isBesideFile(name string) bool { return strings.Contains(name, "/") && !path.IsAbs(name) }
