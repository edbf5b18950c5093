// Package fromfile makes a target of a file: any system, with a client in any language.
//
// docs/reference/target-file.md has what stands in the file, and the lines that a client reads and writes.
package fromfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	nodeprograms "github.com/rashomon-io/rashomon/internal/describe/programs"
)

// A file is what the YAML says. docs/target.schema.json is made of it.
type file struct {
	path    string          // absolute
	project *composeProject // of the compose file; nil if there is none

	clientPackage goPackage          // of the client program, if it has one
	memory, disk  int64              // SimulatedMemory and SimulatedDisk, in bytes
	inherited     []role             // the roles, or one without a name, with what they inherit
	described     description.System // with the roles, but without what only Target adds
	steps         []*step            // all of them, sorted by key
	notes         []string           // on keys that have no effect
	chosen        map[string]string  // the value of each option
	canonical     string             // the options that differ from their default, as a command line has them

	Name            string            `json:"name" jsonschema:"name of the system, as shown in reports"`
	Program         []text            `json:"program,omitempty" jsonschema:"command that runs one node, as a list; the executable's path may be relative to this file"`
	Go              text              `json:"go,omitempty" jsonschema:"Go main package that runs one node: a directory such as ./cmd/store, an import path, or PATH@VERSION; replaces program, and makes the simulation the default world"`
	Args            []text            `json:"args,omitempty" jsonschema:"arguments of the go package, or those that replace the CMD of an image without program; an entry whose template expands to nothing is dropped"`
	BuildFlags      []text            `json:"build-flags,omitempty" jsonschema:"flags of go build for the go package, such as -tags=debug"`
	SimulatedMemory word              `json:"simulated-memory,omitempty" jsonschema:"memory of each node in the simulation, such as 4GiB; a node that uses more is killed (default: 2GiB)"`
	SimulatedDisk   word              `json:"simulated-disk,omitempty" jsonschema:"data that each node can write in the simulation before its disk is full, such as 8GiB (default: 1GiB)"`
	Client          clients           `json:"client,omitempty" jsonschema:"a step for each operation, or the command or Go package of a client program that reads and writes JSON lines"`
	Drivers         *driverSection    `json:"drivers,omitempty" jsonschema:"the system's own load and check, or its Antithesis suite; they replace the client, or run beside it"`
	Database        *database         `json:"database,omitempty" jsonschema:"connection settings for a PostgreSQL- or MySQL-compatible database; makes client optional"`
	Workloads       []string          `json:"workloads,omitempty" jsonschema:"workloads that the client program supports (default: all except kv, watch and lease)"`
	RequestFields   []string          `json:"request-fields,omitempty" jsonschema:"optional input fields of kv and watch that the client program implements: limit, count_only, revision, progress (default: none)"`
	Implements      []history.Kind    `json:"implements,omitempty" jsonschema:"optional operations that the client program supports: delete and remove, which hunts then use, and create-if-absent, which every register trial then uses (default: none)"`
	CASMissingKeys  *bool             `json:"cas-missing-keys,omitempty" jsonschema:"whether the register workload also sends compare-and-sets to keys that were never written (default: true)"`
	Lacks           []history.Kind    `json:"lacks,omitempty" jsonschema:"operations that the client program does not support; only cas is allowed"`
	Environment     map[string]text   `json:"environment,omitempty" jsonschema:"environment variables of each node"`
	Files           map[string]text   `json:"files,omitempty" jsonschema:"files to write into a node's directory before each start, as a map from name to content"`
	Init            initialization    `json:"init,omitzero" jsonschema:"files to write and a command to run once for each node, before its first start"`
	Data            []text            `json:"data,omitempty" jsonschema:"absolute paths of container directories that disk faults affect, in addition to .Data (default: the volumes of the image and the Compose service)"`
	Port            *int              `json:"port,omitempty" jsonschema:"main port of every node, which the extra ports follow; each node then needs its own IP address, so the default world of a program is netns (default in docker: the image's lowest exposed TCP port, or else 7000)"`
	HostNames       bool              `json:"host-names,omitempty" jsonschema:"whether nodes know each other by host name instead of IP address, and listen on 0.0.0.0; the newip fault needs it, and the default world of a program is then netns"`
	Ports           []string          `json:"ports,omitempty" jsonschema:"names of the extra ports that each node needs; with compose, NAME:NUMBER or the name of a port in the Compose file"`
	Image           text              `json:"image,omitempty" jsonschema:"container image; the nodes run in containers if there is no program, or if this machine lacks its executable"`
	Restart         word              `json:"restart,omitempty" jsonschema:"restart policy of the nodes: no, on-failure, on-failure:N or always; it allows exits while a service that they depend on is away"`
	StopSignal      word              `json:"stop-signal,omitempty" jsonschema:"signal that stops the nodes gracefully, such as SIGINT (default: the image's, or SIGTERM)"`
	StopGracePeriod duration          `json:"stop-grace-period,omitempty" jsonschema:"how long the nodes may take to stop before they are killed, at most 10m (default: 10s)"`
	StartRestarts   *int              `json:"start-restarts,omitempty" jsonschema:"how many times each node may exit and be restarted before the cluster is first ready; 0 means never (default: up to 5)"`
	Prepare         actions           `json:"prepare,omitempty" jsonschema:"step or steps that form the cluster; they run once, after the nodes listen and before the readiness check"`
	Ready           inquiry           `json:"ready,omitempty" jsonschema:"readiness check that each node must pass before a trial starts: read, write, or a step"`
	Claims          history.Claim     `json:"claims,omitempty" jsonschema:"guarantees that the system claims and anomalies to expect (default: linearizability)"`
	Options         map[string][]word `json:"options,omitempty" jsonschema:"options and their values, default first; select one with FILE:NAME=VALUE; an option named version enables upgrades"`
	Settings        map[string][]word `json:"settings,omitempty" jsonschema:"tuning parameters and their values, default first; hunt varies them by seed, and templates read .Settings.NAME"`
	Compose         string            `json:"compose,omitempty" jsonschema:"path of a Compose file that defines the nodes; replaces program and image"`
	Nodes           []string          `json:"nodes,omitempty" jsonschema:"Compose services to use as nodes n1, n2 and so on, each as SERVICE or SERVICE:CLIENT_PORT"`
	Roles           []role            `json:"roles,omitempty" jsonschema:"node roles, in start order, for clusters whose nodes are not all alike"`
	Leader          inquiry           `json:"leader,omitempty" jsonschema:"step that asks a node whether it is the leader (answer ok, ok TERM, ok SHARD=TERM for each of its shards, or no), or client to ask the client program"`
	Downgrade       *bool             `json:"downgrade,omitempty" jsonschema:"false if nodes cannot return to the old version once all have run the new one (default: true)"`
	Failover        *bool             `json:"failover,omitempty" jsonschema:"false if no node takes over from another, so that no failover is awaited or required (default: true)"`
	DurableTerm     *bool             `json:"durable_term,omitempty" jsonschema:"false if a restart may make a node forget a term in which it led or acknowledged an update (default: true)"`
	Tombstones      duration          `json:"tombstone-lifetime,omitempty" jsonschema:"how long the system remembers a delete, such as 10m; hunts keep no node away for longer (default: for ever)"`
	LeaderOnly      bool              `json:"leader-only,omitempty" jsonschema:"whether only the leader serves clients; the harness then moves clients from node to node until they find it"`
	Members         *members          `json:"members,omitempty" jsonschema:"steps that add, remove and list cluster members"`
	Faults          map[string]fault  `json:"faults,omitempty" jsonschema:"custom faults for --nemesis, as a map from name to the steps that inject and heal each"`
	Maintenance     maintenance       `json:"maintenance,omitempty" jsonschema:"steps for the faults transfer, snapshot, compact, defrag and admin; {{.Previous}} is the answer of the step before"`
	Probe           *probe            `json:"probe,omitempty" jsonschema:"how to read a node's term, applied index and state hash, to check the replicas against each other"`
	Trial           trialDefaults     `json:"trial,omitempty" jsonschema:"defaults for the flags of run, by flag name"`
	Logs            logs              `json:"logs,omitempty" jsonschema:"extra log files to read and patterns to look for in the logs"`
}

// Fields are the names of what stands in a file, and what each of them says.
func Fields() iter.Seq2[string, string] {
	return func(yield func(name, meaning string) bool) {
		for field := range reflect.TypeFor[file]().Fields() {
			name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
			if name != "" && !yield(name, field.Tag.Get("jsonschema")) {
				return
			}
		}
	}
}

type logs struct {
	Files     []string           `json:"files,omitempty" jsonschema:"glob patterns for extra log files in a node's directory, such as log/*.txt"`
	Patterns  []pattern          `json:"patterns,omitempty" jsonschema:"regular expressions; a log line that matches one is reported as a violation"`
	Ignore    []pattern          `json:"ignore,omitempty" jsonschema:"regular expressions; a log line that matches one is no violation, even if it reports a panic or matches patterns"`
	Elected   pattern            `json:"elected,omitempty" jsonschema:"regular expression for the line that a node logs when it becomes leader; the first group, if any, captures the term, and a further group named shard captures the shard"`
	Sometimes map[string]pattern `json:"sometimes,omitempty" jsonschema:"situations that a trial should reach, as a map from name to the regular expression of a log line; the coverage section lists those that never happened"`
}

// clients say how clients ask nodes: by a program, or else by steps.
type clients struct {
	program []string  // the command, or the Go package and its arguments
	source  *goClient // nil unless the program is a Go package
	steps   steps
}

// steps are by operation.
type steps map[history.Kind]*step

// haveRegisters reports whether registers are asked for by the file's own steps.
func (s steps) haveRegisters() bool {
	return s[history.Read] != nil || s[history.Write] != nil || s[history.CompareAndSet] != nil || s[history.CreateIfAbsent] != nil
}

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (c *clients) UnmarshalYAML(node ast.Node) error {
	if _, list := node.(*ast.SequenceNode); list {
		if err := yaml.NodeToValue(node, &c.program); err != nil || len(c.program) == 0 {
			return cmp.Or(err, error(&yaml.SyntaxError{Message: "want the command that starts the client program, such as [python3, client.py]", Token: node.GetToken()}))
		}
		return nil
	}
	if isGoClient(node) {
		return c.unmarshalGo(node)
	}
	return yaml.NodeToValue(node, &c.steps, yaml.Strict())
}

// read is readChosen for the default options.
func read(path string) (*file, error) { return readChosen(path, "") }

// readChosen returns what the file says, given the options of a command line. Errors in the file name
// line and column.
func readChosen(path, options string) (*file, error) {
	content, err := yamlfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w; check the path, or run \"rashomon init\" to create a target file", err)
	}
	if err != nil {
		return nil, err
	}
	var f file
	documents := yaml.NewDecoder(bytes.NewReader(content), yaml.Strict())
	err = documents.Decode(&f)
	if errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s is empty; a target file needs name, program and client (run \"rashomon init\" for an example)", path)
	}
	if err == nil && !errors.Is(documents.Decode(new(any)), io.EOF) {
		err = errors.New("a target file must contain a single YAML document; remove everything from the separating --- onward")
	}
	if err == nil {
		err = cmp.Or(yamlfile.RefuseEmptyEntries(content), f.refusePlaceholders(content))
	}
	if err == nil {
		f.path, err = filepath.Abs(path)
	}
	if err == nil {
		err = f.validateOptions()
	}
	if err == nil {
		if f.chosen, f.canonical, err = f.choose(options); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		err = f.expand(f.chosen)
	}
	if err == nil {
		err = f.validate()
	}
	if err != nil && isCompose(content) {
		return nil, fmt.Errorf("%s is a Compose file, not a target file; run \"rashomon init %[1]s\" to create one for it", path)
	}
	if err != nil {
		return nil, inFile(path, located(content, err))
	}
	return &f, nil
}

func isCompose(content []byte) bool {
	var compose struct{ Services any }
	return yaml.Unmarshal(content, &compose) == nil && compose.Services != nil
}

// inFile is the error in a line that says where in the file it is, if that is known.
func inFile(path string, err error) error {
	if wrong, ok := errors.AsType[yaml.Error](err); ok && wrong.GetToken() != nil {
		at := wrong.GetToken().Position
		return fmt.Errorf("%s:%d:%d: %s", path, at.Line, at.Column, explainYAML(wrong))
	}
	return fmt.Errorf("%s: %w", path, err)
}

// implementable are the operations that a client program gets only if the file lists them under implements.
var implementable = []history.Kind{history.Delete, history.Remove, history.CreateIfAbsent}

// validate refuses what no trial could use.
func (f *file) validate() error {
	if f.Name == "" {
		return errors.New(`missing key "name"; add a name for the system, such as "name: mystore"`)
	}
	if err := f.validateRoles(); err != nil {
		return err
	}
	switch {
	case !f.hasClient() && f.Drivers == nil && !f.isObserved():
		return errors.New(`missing key "client"; add a step for each operation, or the command of a client program, such as [python3, client.py] ` +
			`(nodes that take no requests need leader, probe or logs instead)`)
	case f.Ready != inquiry{} && f.Database != nil && f.Client.program == nil:
		return errors.New("ready: cannot be combined with database, which has a built-in readiness check; remove ready")
	case len(f.Workloads)+len(f.Lacks) > 0 && f.Client.program == nil:
		return errors.New("client: workloads and lacks apply only to a client program; remove them (an operation without a step is treated as unsupported)")
	case len(f.Lacks) > 0 && !slices.Equal(f.Lacks, []history.Kind{history.CompareAndSet}):
		return fmt.Errorf("lacks: invalid value %s (only [cas] is allowed)", f.Lacks)
	case len(f.Implements) > 0 && f.Client.program == nil:
		return errors.New("implements: this key applies only to a client program; remove it (an operation with a step is supported)")
	case slices.ContainsFunc(f.Implements, func(kind history.Kind) bool { return !slices.Contains(implementable, kind) }):
		return fmt.Errorf("implements: invalid value %s (want delete, remove or create-if-absent)", f.Implements)
	case len(f.Nodes) > 0 && f.Compose == "":
		return errors.New("nodes: this key lists Compose services and requires compose; to set the number of nodes, use \"trial: {nodes: 3}\"")
	case !slices.Contains([]history.Kind{"", history.Read, history.Write}, f.Ready.word):
		return fmt.Errorf("ready: invalid value %q (want read, write, or a step)", f.Ready.word)
	case f.Leader.word != "" && (f.Leader.word != byClient || f.Client.program == nil):
		return fmt.Errorf("leader: invalid value %q (want a step, or \"client\" if the client is a program)", f.Leader.word)
	case valueOf(f.StartRestarts) < 0 || valueOf(f.StartRestarts) > runpolicy.MaxStartRestarts:
		return fmt.Errorf("start-restarts: %d is out of range (want 0 to %d)", *f.StartRestarts, runpolicy.MaxStartRestarts)
	}
	if err := cmp.Or(f.validateLimits(), f.eachRole(f.validateGo), f.eachRole(f.validateInit), f.validateClientPackage()); err != nil {
		return err
	}
	if err := f.Claims.Validate(); err != nil {
		return fmt.Errorf("claims: guarantees: %w", err)
	}
	if err := validateKnown(f.Claims.Known); err != nil {
		return err
	}
	if f.Compose != "" { // before the steps, which use the names of ports
		if err := f.readCompose(); err != nil {
			return err
		}
	}
	if _, err := f.withSettings(cluster.Place{}); err != nil {
		return err
	}
	if err := cmp.Or(f.Trial.validate(), f.validateRequestFields(), f.validateSteps(), f.validateDrivers(), f.validateWorld()); err != nil {
		return err
	}
	if _, err := f.clientCommand(f.chosen, f.example().Settings); err != nil {
		return err
	}
	return f.eachRole(func(r role) error {
		_, err := f.dataDirs(r, f.exampleOf(r.Name), f.defaults())
		if err == nil && f.Compose == "" {
			_, err = f.program(r, f.exampleOf(r.Name), f.defaults())
		}
		return err
	})
}

// exampleQuestion returns a question with made-up addresses and values.
func (f *file) exampleQuestion() question {
	const address = "127.0.0.1:1"
	ports := map[string]string{}
	for _, port := range f.Ports {
		ports[port] = address
	}
	return question{Node: "n1", Address: address, Ports: ports, Dir: filepath.Dir(f.path), Options: f.defaults(), Settings: f.example().Settings,
		Key: "k0.1", place: place{Place: f.example()}, Values: []int64{1, 2, 3}, Member: member{Node: "n2", Ports: ports}}
}

// validateSteps fills in what steps leave out.
func (f *file) validateSteps() error {
	example := f.exampleQuestion()
	steps := map[string]*step{"leader": f.Leader.step, "ready": f.Ready.step}
	for _, r := range f.Roles {
		steps["roles: "+r.Name+": ready"], steps["roles: "+r.Name+": leader"] = r.Ready, r.Leader
		steps["roles: "+r.Name+": health"] = r.Health
	}
	if f.Database != nil {
		if err := f.Database.validate(example); err != nil {
			return err
		}
	}
	if err := cmp.Or(f.Probe.addSteps(steps), f.addActions(steps), f.addMaintenance(steps)); err != nil {
		return err
	}
	if f.Members != nil {
		steps["members: join"], steps["members: leave"], steps["members: list"] = &f.Members.Join, &f.Members.Leave, &f.Members.List
	}
	for kind, step := range f.Client.steps {
		if kind != follow && !isKV(kind) && history.Kinds(nil).Of(kind).Object == "" {
			return fmt.Errorf("client: %s: unknown operation; see %s for the operations of each workload", kind, reference)
		}
		steps["client: "+string(kind)] = step
	}
	for _, name := range slices.Sorted(maps.Keys(steps)) {
		if steps[name] == nil {
			continue
		}
		example.Op, steps[name].database = history.Kind(strings.TrimPrefix(name, "client: ")), f.Database
		steps[name].key = name
		f.steps = append(f.steps, steps[name])
		f.notes = append(f.notes, steps[name].ignored(example)...)
		steps[name].redirects = steps[name].followsByDefault(name, f.LeaderOnly)
		if err := steps[name].complete(example); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// example is a place that shows whether templates can be filled in.
func (f *file) example() cluster.Place { return f.exampleOf("") }

// exampleOf is like example for a node of the role.
func (f *file) exampleOf(role string) cluster.Place {
	p := nodeprograms.Placeholder(harness.Target{Ports: f.Ports}, cluster.Names(cluster.MaxNodes), "")
	p.Node, p.Data = "n1", os.TempDir()
	if len(f.Roles) > 0 {
		p.Roles = map[cluster.Node]string{p.Node: cmp.Or(role, f.Roles[0].Name)}
		for i, node := range cluster.Names(cluster.MaxNodes)[1:] {
			p.Roles[node] = f.Roles[i%len(f.Roles)].Name
		}
	}
	p, _ = f.withSettings(p) // validate reports the error.
	return cluster.Services{HostNames: f.HostNames}.Apply(p)
}

func (f *file) defaults() map[string]string {
	chosen := map[string]string{}
	for name, values := range f.Options {
		chosen[name] = string(values[0])
	}
	return chosen
}

// A word is as it is written: 1.10 is not 1.1.
type word string

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (w *word) UnmarshalYAML(node ast.Node) error {
	return parse(node, func(source string) error { *w = word(source); return nil })
}

// A pattern is a regular expression.
type pattern struct{ *regexp.Regexp }

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (p *pattern) UnmarshalYAML(node ast.Node) error {
	return parse(node, func(source string) (err error) {
		p.Regexp, err = regexp.Compile(source)
		return err
	})
}

// parse has a text of the file parsed, and an error say where it stands.
func parse(node ast.Node, as func(source string) error) error {
	var source string
	switch node.(type) {
	case *ast.IntegerNode, *ast.FloatNode:
		source = node.GetToken().Value
	default:
		if err := yaml.NodeToValue(node, &source); err != nil {
			return &yaml.SyntaxError{Message: "want a string", Token: node.GetToken()}
		}
	}
	if err := as(source); err != nil {
		return &yaml.SyntaxError{Message: err.Error(), Token: node.GetToken()}
	}
	return nil
}
