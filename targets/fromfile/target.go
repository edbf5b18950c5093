package fromfile

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

// named is FILE or FILE:OPTIONS. The file's path may have colons, too.
var named = regexp.MustCompile(`^(.+?\.(?i:ya?ml))(?::(.*))?$`)

// Names reports whether a word of a command line, FILE or FILE:OPTIONS, names a file, which it
// does if that ends in .yaml or .yml, in any case.
func Names(word string) bool { return named.MatchString(word) }

// A system is what a target's functions share.
type system struct {
	*file
	public atomic.Value // Place.Public of the present cluster
	places sync.Map     // the cluster.Place of each node of the present cluster
}

// Target returns the target that FILE or FILE:OPTIONS means.
func Target(word string) (harness.Target, error) {
	parts := named.FindStringSubmatch(word)
	if parts == nil {
		return harness.Target{}, fmt.Errorf("%s: the name of a target file must end in .yaml or .yml", word)
	}
	f, err := readChosen(parts[1], parts[2])
	if err != nil {
		return harness.Target{}, err
	}
	s := &system{file: f}
	for i, r := range f.inherited {
		f.inherited[i].lacksProgram = f.onlyInImage(r) != ""
	}
	return s.withDrivers(s.describe().Build())
}

// settingsOfTarget translates the keys that need no rule of the description.
func (s *system) settingsOfTarget() harness.Target {
	f, chosen := s.file, s.chosen
	target := harness.Target{
		Name: f.Name, Options: f.canonical, File: f.path, Claim: f.Claims, Lacks: f.Lacks, Ports: f.Ports,
		LogFiles: f.Logs.Files, Elected: f.Logs.Elected.Regexp, LeaderOnly: f.LeaderOnly,
		Program: s.runs(chosen), Settings: f.settings(), Defaults: f.Trial.defaults(filepath.Dir(f.path)),
	}
	if to := chosen[upgrade]; to != "" {
		other := maps.Clone(chosen)
		other[version] = to
		target.Upgrade = &harness.Upgrade{From: chosen[version], To: to, Program: s.runs(other), Final: f.Downgrade != nil && !*f.Downgrade}
	}
	if f.simulatesOwnAddresses() {
		target.Services.Port = worldrules.UsualPort // with which simulated programs have addresses of their own
	}
	if f.project != nil {
		target.Services, target.Notes = f.project.Services, f.project.Notes
	}
	if f.StartRestarts != nil {
		target.StartRestarts = cmp.Or(*f.StartRestarts, -1)
	}
	target.NoFailover = isFalse(f.Failover)
	target.VolatileTerm = isFalse(f.DurableTerm) || f.Probe != nil && isFalse(f.Probe.DurableTerm)
	target.Probe = s.probe()
	target.Sometimes = f.Logs.sometimes()
	target.NoCASOfMissingKeys = f.CASMissingKeys != nil && !*f.CASMissingKeys
	target.TombstoneLifetime = time.Duration(f.Tombstones)
	target.Maintenance = s.maintenance(f.Maintenance)
	target.Faults = s.faults()
	if len(f.Prepare) > 0 {
		target.Bootstrap = s.bootstrap
	}
	compiled := func(p pattern) *regexp.Regexp { return p.Regexp }
	target.LogPatterns, target.IgnoreLogs = xslices.Map(f.Logs.Patterns, compiled), xslices.Map(f.Logs.Ignore, compiled)
	target.Services.HostNames = f.HostNames
	target.Notes = append(target.Notes, f.notes...)
	if f.Client.program == nil {
		if steps := f.Client.steps; steps[history.CompareAndSet] == nil && (steps.haveRegisters() || f.Database == nil) {
			target.Lacks = []history.Kind{history.CompareAndSet}
		}
		target.Open = s.open
		return target
	}
	target.Open = func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		client := s.sessionOf(c).programs.open(f.seat(c, node))
		client.servedBy = func(ctx context.Context, server string) { s.servedBy(ctx, c, server) }
		return client, nil
	}
	return target
}

// Fits returns nil, or why the nodes that a file describes cannot run in the world of that name.
func Fits(path, world string) error {
	f, err := read(path)
	if err == nil {
		if err = f.eachRole(func(r role) error { return f.fits(r, world) }); err != nil {
			err = inFile(path, err)
		}
	}
	return err
}

// runs is harness.Target.Program with these options.
func (s *system) runs(options map[string]string) func(cluster.Place) cluster.Program {
	return func(p cluster.Place) cluster.Program {
		s.public.Store(p.Public)
		s.places.Store(p.Node, p)
		var program cluster.Program
		p, err := s.withSettings(p)
		r := s.role(p.Roles[p.Node])
		if err == nil {
			program, err = s.program(r, p, options)
		}
		if err == nil {
			program.DataDirs, err = s.dataDirs(r, p, options)
		}
		program.SimulatedMemory, program.SimulatedDisk = s.memory, s.disk
		if err != nil {
			panic(inFile(s.path, err)) // which is told as the error of the place
		}
		return program
	}
}

// addresses are those by which nodes know each other: by node, and then by port.
func (s *system) addresses() map[cluster.Node]map[string]string {
	all, _ := s.public.Load().(map[cluster.Node]map[string]string)
	return all
}

// nodeAt returns the node that the others know by an address, or else what it was given.
func (s *system) nodeAt(address string) cluster.Node {
	for node, ports := range s.addresses() {
		if slices.Contains(slices.Collect(maps.Values(ports)), address) {
			return node
		}
	}
	return address
}

// These options belong together: nodes can be upgraded from one version to another.
const (
	version = "version"
	upgrade = "upgrade"
)

// choose returns the value of each option, and what a command line says of those that are not
// the default.
func (f *file) choose(said string) (values map[string]string, canonical string, err error) {
	if said != "" && len(f.Options) == 0 {
		return nil, "", fmt.Errorf("unknown option %q: the target file defines no options", said)
	}
	var list options.List
	var examples []string
	chosen := make(map[string]*word, len(f.Options))
	add := func(name string, usual word, words []word, example word) {
		value := usual
		chosen[name] = &value
		list = append(list, options.Word(name, &value, usual, words...))
		examples = append(examples, name+"="+string(example))
	}
	for _, name := range slices.Sorted(maps.Keys(f.Options)) {
		add(name, f.Options[name][0], f.Options[name], f.Options[name][1])
	}
	if versions := f.Options[version]; versions != nil && f.Options[upgrade] == nil {
		add(upgrade, "", versions, versions[1])
	}
	if _, err := options.Parse(said, func(*struct{}) options.List { return list }, examples); err != nil {
		return nil, "", err
	}
	values = map[string]string{}
	for name, value := range chosen {
		values[name] = string(*value)
	}
	return values, list.String(), nil
}

// seat is what a client of the node is told first.
func (f *file) seat(c cluster.Cluster, node cluster.Node) request {
	ports := map[string]string{}
	for _, port := range f.Ports {
		ports[port] = c.PortAddress(node, port)
	}
	return request{Op: opening, Node: node, Address: c.Address(node), Ports: ports}
}

// opening is the operation by which a client learns of its node.
const opening history.Kind = "open"

// question is what a step is asked with at the node.
func (s *system) question(c cluster.Cluster, node cluster.Node) question {
	seat := s.seat(c, node)
	at := place{Place: s.placeOf(node)}
	simulation, _ := cluster.As[launcher](c)
	return question{network: networkOf(simulation, seat.Address), Settings: s.sessionOf(c).settings, place: at, Node: node, Address: seat.Address, Ports: seat.Ports, Dir: filepath.Dir(s.path), Options: s.chosen, Client: rand.Text()}
}

// open is harness.Target.Open for clients that are steps.
func (s *system) open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	client := s.direct(c, node)
	if s.Database == nil {
		return client, nil
	}
	return tableClient{client, s.Database}.withRegisters(), nil
}

func (s *system) direct(c cluster.Cluster, node cluster.Node) *direct {
	d := &direct{asker: s.newAsker(c), steps: s.Client.steps, at: s.question(c, node)}
	d.life, d.end = context.WithCancel(context.Background())
	return d
}

// isFalse reports whether an optional key is there, and is false.
func isFalse(value *bool) bool { return value != nil && !*value }
