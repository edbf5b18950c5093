// Command servers is Rashomon's command line with two targets, etcd and nats, whose servers are
// built from edited copies in the user's cache directory. Each mutant is modelled on a published bug.
//
//	go run ./servers run etcd:mutant=NAME FLAGS...
//	go run ./servers hunt nats:mutant=NAME
//	go run ./servers hunt nats    # the same binary, with no mutant active
//
// Mutants named SERVER-hN were chosen at random and held out, and those named SERVER-bN or SERVER-cN
// were written without knowledge of the search. These sets have neutral names and files of their own,
// so that the search can be tuned on the others without knowledge of them.
//
// A scripted trial shows that each mutant causes a violation. The trials build both servers, so they
// are benchmarks:
//
//	go test ./servers -bench Mutants -benchtime 1x -timeout 0
//
// No edit adds or removes a line, so site triggers and stack traces have the release's line numbers.
package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/targets/etcd"
)

// A server is a module whose root is a main package, with the target that tests it.
type server struct {
	mutant.Library
	base func(version string) harness.Target // the version has no "v"
}

var servers = []server{
	{
		mutant.Library{Name: "etcd", Module: "go.etcd.io/etcd/server/v3", Version: "v3.7.4", Mutants: slices.Concat(etcdTuning, etcdHeldOut, etcdBlind, etcdThird)},
		func(version string) harness.Target { return etcd.Target(etcd.Options{Version: version}) },
	},
	{
		mutant.Library{Name: "nats", Module: "github.com/nats-io/nats-server/v2", Version: "v2.15.3", Mutants: slices.Concat(natsTuning, natsHeldOut, natsBlind, natsThird)},
		natsTarget,
	},
}

func main() {
	var command rashomon.Command
	for _, s := range servers {
		command.Targets = append(command.Targets, harness.System{
			Name: s.Name, About: s.Module + " " + s.Version + " with mutants", Options: s.options(), Target: s.target,
		})
	}
	command.Main()
}

// options returns the option that selects each mutant.
func (s server) options() (options []string) {
	for _, m := range s.Mutants {
		options = append(options, "mutant="+m.Name)
	}
	return options
}

// target returns the base target with the edited server as its program.
func (s server) target(option string) (harness.Target, error) {
	var active string
	if i := slices.Index(s.options(), option); i >= 0 {
		active = s.Mutants[i].Name
	} else if option != "" {
		return harness.Target{}, fmt.Errorf("unknown option %q; expected one of %q", option, s.options())
	}
	module, err := s.buildModule(context.Background())
	if err != nil {
		return harness.Target{}, err
	}
	target := s.base(s.Version[1:])
	original := target.Program
	target.Options, target.World, target.Install = option, sim.World(), nil
	target.Program = func(place cluster.Place) cluster.Program {
		program := original(place)
		program.Path, program.Package, program.BuildFlags = "", s.Module, []string{"-C", module, "-mod=mod"}
		program.Env = append(program.Env, mutant.Variable+"="+active)
		return program
	}
	return target, nil
}

// buildModule returns the directory of a module that requires only the edited server. The copy
// cannot be the main module, because etcd's go.mod replaces modules by directories that it lacks.
func (s server) buildModule(ctx context.Context) (string, error) {
	cache, err := rebuild.Cache()
	if err != nil {
		return "", err
	}
	cache = filepath.Join(cache, "mutation")
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	edited, err := s.Copy(ctx, cache)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(edited, "rashomon-build")
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	work, err := os.MkdirTemp(cache, "module-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	text := fmt.Appendf(nil, "module build\n\ngo 1.26.0\n\nrequire %s %s\n\nreplace %[1]s => ../\n", s.Module, s.Version)
	if err := os.WriteFile(filepath.Join(work, "go.mod"), text, 0o644); err != nil {
		return "", err
	}
	if err := os.Rename(work, dir); err != nil && !os.IsExist(err) { // another process may have been faster
		return "", err
	}
	return dir, nil
}
